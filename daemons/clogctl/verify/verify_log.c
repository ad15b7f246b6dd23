/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/verify/verify_log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/text_append.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/compare/bad_sectors.h"
#include "daemons/clogctl/compare/pace.h"
#include "daemons/clogctl/legs/verify_legs.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/verify_text.h"
#include "daemons/clogctl/verify/verify_internal.h"

#define BATCH_MS       200 /* so long the legs are open at once: meanwhile they cannot be removed */
#define PROGRESS_MS    500
#define FINDINGS_MAX   100 /* of a mirror that are printed */
#define UNREADABLE_MAX 16  /* regions that are bad all over: then a leg is taken for broken */
#define LEGS_TEXT_SIZE 768
#define MS_PER_S       1000

uint64_t verify_log_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * MS_PER_S + (uint64_t)now.tv_nsec / 1000000;
}

/* --- what is said --- */

static void show_progress(struct session *session)
{
	uint64_t now_ms = verify_log_now_ms();
	uint64_t at = verifier_position(session->verifier);
	uint64_t rate = pace_rate(at - session->begun_at, now_ms - session->begun_ms);
	char percent[TEXT_NUMBER];
	char speed[TEXT_NUMBER];
	char left[TEXT_NUMBER];

	if (session->object || !isatty(STDERR_FILENO) || !rate ||
	    now_ms < session->said_ms + PROGRESS_MS)
		return;
	session->said_ms = now_ms;
	session->has_progress = true;
	text_percent(percent, sizeof(percent), at, session->legs.bytes);
	text_bytes(speed, sizeof(speed), rate);
	text_duration(left, sizeof(left), (session->legs.bytes - at) / rate);
	fprintf(stderr, TEXT_CLEAR_LINE "%s: %s read, %s/s, %s left", session->log->title, percent,
		speed, left);
}

static struct verify_subject subject_of(const struct session *session)
{
	return (struct verify_subject){
		.title = session->log->title,
		.region_sectors = session->log->region_bytes / SECTOR_BYTES,
		.sectors = session->legs.bytes / SECTOR_BYTES,
		.legs = session->names,
		.leg_count = session->legs.count,
		.failed_leg = session->names[session->legs.failed],
		.error = strerror(-session->legs.error),
	};
}

/* Counts one more. False: enough have been told. */
static bool may_tell_finding(struct session *session)
{
	verify_clear_progress(session);
	if (session->findings++ == FINDINGS_MAX)
		verify_say(session, "further differences are only counted");
	return session->findings <= FINDINGS_MAX;
}

/* --- the verifier's ports --- */

static uint64_t port_now_ms(void *context)
{
	(void)context;
	return verify_log_now_ms();
}

static void found_bad_sectors(struct session *session, uint32_t region,
			      const struct bad_sectors *bad)
{
	struct verify_subject subject = subject_of(session);

	if (!regionset_add(session->result.found[FINDING_UNREADABLE], region) ||
	    !may_tell_finding(session))
		return;
	if (session->object)
		verify_add_bad_sectors(&subject, region, bad, session->bad_sectors);
	else
		verify_print_bad_sectors(&subject, region, bad, stdout);
	(void)fflush(stdout);
}

/* After an error in several regions, the verifier reads them one by one. */
static const uint8_t *const *port_read(void *context, uint64_t offset, size_t bytes)
{
	struct session *session = context;
	uint64_t region = offset / session->log->region_bytes;
	struct bad_sectors bad = {0};
	const uint8_t *const *legs;

	session->bytes_read += bytes;
	if ((offset + bytes - 1) / session->log->region_bytes != region)
		return leg_reader_read(&session->legs, offset, bytes);
	legs = bad_sectors_read(&session->legs, offset, bytes, &bad);
	if (legs && bad.legs)
		found_bad_sectors(session, (uint32_t)region, &bad);
	return legs;
}

/* QUIET with the number in the answer, if there is one. */
static enum verifier_word ask(const char *line, uint64_t *number)
{
	static const struct {
		const char *text;
		enum verifier_word word;
	} words[] = {{"written\n", VERIFIER_WRITTEN}, {"unsynced\n", VERIFIER_UNSYNCED}};
	enum verifier_word word = VERIFIER_UNSURE;
	struct answer answer;

	if (client_ask(line, &answer))
		return word;
	if (answer.status == CTL_FINE) {
		*number = strtoull(answer.text, NULL, 10);
		word = VERIFIER_QUIET;
	}
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (answer.status == CTL_ATTENTION && strcmp(answer.text, words[i].text) == 0)
			word = words[i].word;
	free(answer.text);
	return word;
}

static enum verifier_word port_watch(void *context, uint32_t region, uint64_t *watch)
{
	const struct session *session = context;
	char line[CTL_LINE_SIZE];

	(void)snprintf(line, sizeof(line), "verify watch %" PRIu32 " %s", region,
		       session->legs.uuid);
	return ask(line, watch);
}

/* Other legs than the mirror's may well differ. */
static enum verifier_word port_end_watch(void *context, uint64_t watch)
{
	const struct session *session = context;
	char line[CTL_LINE_SIZE];
	uint64_t ignored;
	enum verifier_word word;

	(void)snprintf(line, sizeof(line), "verify end %" PRIu64, watch);
	word = ask(line, &ignored);
	return word == VERIFIER_QUIET && !leg_reader_is_current(&session->legs) ? VERIFIER_UNSURE
										: word;
}

static uint64_t port_next_written(void *context, uint32_t from, uint64_t *end)
{
	const struct session *session = context;
	char line[CTL_LINE_SIZE];
	struct answer answer;
	uint64_t first;
	bool is_known;

	(void)snprintf(line, sizeof(line), "verify written %" PRIu32 " %s", from,
		       session->legs.uuid);
	is_known = client_ask(line, &answer) == 0;
	if (is_known) {
		is_known = answer.status == CTL_FINE &&
			   sscanf(answer.text, "%" SCNu64 " %" SCNu64, &first, end) == 2 &&
			   from <= first && first < *end;
		free(answer.text);
	}
	if (is_known)
		return first;
	*end = REGION_NONE;
	return from;
}

static void port_found(void *context, const struct finding *finding)
{
	struct session *session = context;
	struct verify_subject subject = subject_of(session);

	(void)regionset_add(session->result.found[finding->kind], finding->region);
	session->failed_regions += finding->kind == FINDING_UNREADABLE;
	if (finding->kind == FINDING_UNSYNCED || !may_tell_finding(session))
		return;
	if (session->object)
		verify_add_finding(&subject, finding, session->places);
	else
		verify_print_finding(&subject, finding, stdout);
	(void)fflush(stdout);
}

/* --- one mirror --- */

/* The kernel copies from the first leg: another one has to become the first for that. */
static int find_source(struct session *session)
{
	const char *word = session->options->source;
	char legs[LEGS_TEXT_SIZE] = "";

	for (size_t leg = 0; leg < session->legs.count; leg++)
		text_append(legs, sizeof(legs), "%s%zu (%s)", leg ? ", " : "",
			    verify_legs_place(session->log, &session->legs, leg) + 1,
			    session->names[leg]);
	session->source = word ? verify_legs_find(session->log, &session->legs, word) : 0;
	if (session->source == session->legs.count)
		verify_say(session, "not verified: %s is none of its legs in use, which are %s",
			   word, legs);
	else if (session->source > 0 && !session->log->leg_count)
		verify_say(session,
			   "not verified: clogd does not change the legs of this mirror, which "
			   "'--copy-from' needs; see 'replace-legs' in clogd.conf(5)");
	else
		return 0;
	return -EINVAL;
}

/* 0, or why nothing can be compared now. */
static int prepare(struct session *session)
{
	const struct log_status *log = session->log;
	int error;

	if (!log->instances || strcmp(log->state, "active") != 0) {
		verify_say(session, "not verified: %s",
			   *log->reason ? log->reason : "the mirror is not in use on this node");
		return -EAGAIN;
	}
	if (log->in_sync < log->regions) {
		verify_say(session,
			   "not verified: %" PRIu64 " of %" PRIu64 " regions are out of sync",
			   log->regions - log->in_sync, log->regions);
		return -EAGAIN;
	}
	error = leg_reader_find(log->uuid, &session->legs);
	if (error)
		verify_say(session, "not verified: %s",
			   error == -ENODATA ? "its device-mapper table has further targets"
					     : strerror(-error));
	else if (session->legs.count < 2)
		verify_say(session, "not verified: only one leg is in use");
	else if (log->degraded)
		verify_say(session, "only the legs in use are compared: %s", log->reason);
	for (size_t leg = 0; leg < session->legs.count; leg++)
		session->names[leg] = verify_legs_name(log, &session->legs, leg);
	if (error || session->legs.count < 2)
		return error ? error : -EAGAIN;
	return find_source(session);
}

/* False, and the result is empty: there is none, or the mirror is not the same any more. */
static bool load(const struct session *session, enum result_file file, uint64_t regions,
		 struct result *result)
{
	result_init(result);
	if (!result_load(file, session->legs.uuid, result) &&
	    strcmp(result->uuid, session->legs.uuid) == 0 && result->legs == session->legs.digest &&
	    result->regions == regions)
		return true;
	result_free(result);
	result_init(result);
	return false;
}

/* The comparison that was not finished; or one whose differences are to be copied now: all need not be read again. */
static void recall(struct session *session)
{
	struct result *result = &session->result;
	uint64_t region_bytes = session->log->region_bytes;
	uint64_t regions = (session->legs.bytes + region_bytes - 1) / region_bytes;

	if (load(session, RESULT_UNFINISHED, regions, result))
		return;
	result_free(result);
	if (load(session, RESULT_FINISHED, regions, result) && session->options->copies &&
	    (result_count_differing(result) || result_count(result, FINDING_UNPROVEN) ||
	     result_count(result, FINDING_UNREADABLE)))
		return;
	result_free(result);
	result_init(result);
	ulog_uuid_copy(result->uuid, session->legs.uuid);
	result->legs = session->legs.digest;
	result->regions = regions;
	result->begun_s = (uint64_t)time(NULL);
}

/* Reads for a moment, and tells how long to rest then. */
static enum verifier_state run_batch(struct session *session, uint64_t *rest_ms)
{
	enum verifier_state state;
	uint64_t begun_ms = verify_log_now_ms();
	uint64_t before = session->bytes_read;
	uint64_t next_ms = 0;
	uint64_t now_ms;

	do {
		state = verifier_step(session->verifier, &next_ms);
		now_ms = verify_log_now_ms();
		*rest_ms = pace_rest_ms(session->options->limit, session->bytes_read - before,
					now_ms - begun_ms);
	} while (state == VERIFIER_READS && now_ms - begun_ms < BATCH_MS && *rest_ms < BATCH_MS);
	if (state == VERIFIER_WAITS && next_ms > now_ms + *rest_ms)
		*rest_ms = next_ms - now_ms;
	return state;
}

/* True when all is read; otherwise why not has been said. */
static bool compare(struct session *session)
{
	enum verifier_state state;
	uint64_t rest_ms = 0;

	do {
		if (verify_rest(rest_ms) || verify_log_now_ms() >= session->options->end_ms) {
			verify_say(session,
				   "stopped at region %" PRIu32 " of %" PRIu64
				   "; the next 'clogctl verify' continues there",
				   verifier_place(session->verifier), session->result.regions);
			return false;
		}
		if (!leg_reader_is_current(&session->legs)) {
			verify_say(session, "stopped: the mirror has a new table; verify it again");
			session->leg_failed = true;
			return false;
		}
		if (leg_reader_open(&session->legs)) {
			verify_say(session, "stopped: cannot open %s: %s",
				   session->names[session->legs.failed],
				   strerror(-session->legs.error));
			session->leg_failed = true;
			return false;
		}
		state = run_batch(session, &rest_ms);
		leg_reader_close(&session->legs);
		show_progress(session);
		if (session->failed_regions >= UNREADABLE_MAX) {
			verify_say(session, "stopped: cannot read %s",
				   session->names[session->legs.failed]);
			session->leg_failed = true;
			return false;
		}
	} while (state != VERIFIER_DONE);
	return true;
}

/* --- the end --- */

/* For the status, and for the next time. */
static void keep(struct session *session)
{
	char summary[CTL_LINE_SIZE - sizeof("verify done ")];
	char line[CTL_LINE_SIZE];
	struct answer answer;
	int error;

	if (session->leg_failed)
		result_read_again(&session->result, session->first_region);
	error = result_store(&session->result);
	if (error) {
		verify_clear_progress(session);
		fprintf(stderr, "clogctl verify: cannot save the result: %s\n", strerror(-error));
	}
	/* Until all is read, only what was found is news. */
	if (!result_is_finished(&session->result) && !result_count_differing(&session->result) &&
	    !result_count(&session->result, FINDING_UNREADABLE))
		return;
	result_summary(&session->result, summary, sizeof(summary));
	(void)snprintf(line, sizeof(line), "verify done %s", summary);
	if (!client_ask(line, &answer))
		free(answer.text);
}

static bool is_equal(const struct result *result)
{
	return !result_count_differing(result) && !result_count(result, FINDING_UNPROVEN) &&
	       !result_count(result, FINDING_UNREADABLE) && !result_count(result, FINDING_UNSYNCED);
}

/* True when all is read. */
static bool read_on(struct session *session)
{
	struct verifier_ports ports = {
		.context = session,
		.now_ms = port_now_ms,
		.read = port_read,
		.watch = port_watch,
		.end_watch = port_end_watch,
		.next_written = session->options->reads_unwritten ? NULL : port_next_written,
		.found = port_found,
	};
	struct verifier_settings settings = {
		.leg_count = session->legs.count,
		.bytes = session->legs.bytes,
		.region_bytes = session->log->region_bytes,
		.first_region = (uint32_t)session->result.place,
	};
	bool is_done;

	if (session->result.place && !session->object)
		verify_say(session, "continues at region %" PRIu64, session->result.place);
	session->verifier = verifier_new(&settings, &ports);
	session->begun_ms = verify_log_now_ms();
	session->begun_at = verifier_position(session->verifier);
	session->first_region = session->result.place;
	is_done = compare(session);
	result_go_back(&session->result, verifier_place(session->verifier));
	session->result.ended_s = (uint64_t)time(NULL);
	verifier_free(session->verifier);
	return is_done;
}

static int run(struct session *session)
{
	bool is_done = result_is_finished(&session->result) || read_on(session);
	bool is_fine = is_done && is_equal(&session->result);
	char summary[256];

	verify_summary(&session->result, summary, sizeof(summary));
	verify_clear_progress(session);
	if (session->object)
		verify_add_result(&session->result, session->object);
	else
		printf("%s: %s\n", session->log->title, summary);
	keep(session);
	if (is_done && !is_fine && session->options->copies) {
		verify_repair(session);
		keep(session);
	}
	return is_fine ? CTL_FINE : CTL_ATTENTION;
}

int verify_log(const struct log_status *log, const struct verify_options *options)
{
	struct session session = {.log = log, .options = options};
	int exit_status = CTL_ATTENTION;

	if (options->all) {
		session.object = json_object_new_object();
		session.places = json_object_new_array();
		json_object_object_add(session.object, "uuid", json_object_new_string(log->uuid));
		json_object_object_add(session.object, "name", json_object_new_string(log->name));
		json_object_object_add(session.object, "places", session.places);
		session.bad_sectors = json_object_new_array();
		json_object_object_add(session.object, "bad_sectors", session.bad_sectors);
		json_object_array_add(options->all, session.object);
	}
	if (!prepare(&session)) {
		recall(&session);
		exit_status = run(&session);
		result_free(&session.result);
	}
	leg_reader_free(&session.legs);
	return exit_status;
}
