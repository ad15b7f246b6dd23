/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/verify/verify_log.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cluster/state/record/disk_set.h"
#include "common/text_append.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/compare/bad_sectors.h"
#include "daemons/clogctl/compare/leg_reader.h"
#include "daemons/clogctl/compare/pace.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogctl/legs/verify_legs.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/verify_text.h"
#include "daemons/clogctl/verify/verify_copy.h"

#define BATCH_MS       200 /* so long the legs are open at once: meanwhile they cannot be removed */
#define PROGRESS_MS    500
#define FINDINGS_MAX   100 /* of a mirror that are printed */
#define UNREADABLE_MAX 16  /* regions that are bad all over: then a leg is taken for broken */
#define LEGS_TEXT_SIZE 768
#define MS_PER_S       1000

struct session {
	const struct log_status *log;
	const struct verify_options *options;
	struct leg_reader legs;
	size_t source; /* the leg that is right where others differ */
	const char *names[MIRROR_LEGS_MAX];
	struct result result;
	struct verifier *verifier;
	uint64_t bytes_read; /* of each leg */
	uint64_t begun_ms;
	uint64_t begun_at; /* in bytes of the mirror */
	uint64_t first_region;
	bool leg_failed;   /* or the mirror has other legs now, perhaps for that */
	uint64_t said_ms;  /* the progress */
	bool has_progress; /* on the terminal's last line */
	size_t findings;
	size_t failed_regions;      /* with more bad sectors than could be read around */
	struct json_object *object; /* for programs; or NULL */
	struct json_object *places, *bad_sectors; /* members of it */
};

/* --- time and signals --- */

static sigset_t end_signals(void)
{
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGINT);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGHUP);
	return set;
}

/* Held back, and taken where the place is known. */
void verify_log_catch_signals(void)
{
	sigset_t set = end_signals();

	(void)sigprocmask(SIG_BLOCK, &set, NULL);
}

uint64_t verify_log_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * MS_PER_S + (uint64_t)now.tv_nsec / 1000000;
}

/* Waits, and returns true when a signal asks for the end. It remains pending, for the next mirror. */
static bool rest(uint64_t ms)
{
	struct timespec time = {(time_t)(ms / MS_PER_S), (long)(ms % MS_PER_S) * 1000000};
	sigset_t set = end_signals();
	int number;

	while ((number = sigtimedwait(&set, NULL, &time)) < 0 && errno == EINTR)
		;
	if (number > 0)
		(void)raise(number);
	return number > 0;
}

/* --- what is said --- */

static void clear_progress(struct session *session)
{
	if (session->has_progress)
		fputs(TEXT_CLEAR_LINE, stderr);
	session->has_progress = false;
}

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

/* About the mirror as a whole: why it was not compared, or not to the end. */
static void __attribute__((format(printf, 2, 3)))
say(struct session *session, const char *format, ...)
{
	char text[1024];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	clear_progress(session);
	if (session->object)
		json_object_object_add(session->object, "reason", json_object_new_string(text));
	else
		printf("%s: %s\n", session->log->title, text);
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
	clear_progress(session);
	if (session->findings++ == FINDINGS_MAX)
		say(session, "further differences are only counted");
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
	bool differs = finding->kind == FINDING_ZEROED || finding->kind == FINDING_UNPROVEN;
	uint16_t zero_legs = differs ? differences_zero_legs(finding->differences) : 0;

	(void)regionset_add(session->result.found[finding->kind], finding->region);
	if (zero_legs & 1)
		(void)regionset_add(session->result.zeroed_first, finding->region);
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
		say(session, "not verified: %s is none of its legs in use, which are %s", word,
		    legs);
	else if (session->source > 0 && session->log->degraded)
		say(session, "not verified: '--copy-from' needs all legs in use");
	else if (session->source > 0 && !session->log->leg_count)
		say(session, "not verified: clogd does not change the legs of this mirror, which "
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
		say(session, "not verified: %s",
		    *log->reason ? log->reason : "the mirror is not in use on this node");
		return -EAGAIN;
	}
	if (log->in_sync < log->regions) {
		say(session, "not verified: %" PRIu64 " of %" PRIu64 " regions are out of sync",
		    log->regions - log->in_sync, log->regions);
		return -EAGAIN;
	}
	error = leg_reader_find(log->uuid, &session->legs);
	if (error)
		say(session, "not verified: %s",
		    error == -ENODATA ? "its device-mapper table has further targets"
				      : strerror(-error));
	else if (session->legs.count < 2)
		say(session, "not verified: only one leg is in use");
	else if (log->degraded)
		say(session, "only the legs in use are compared: %s", log->reason);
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
		if (rest(rest_ms) || verify_log_now_ms() >= session->options->end_ms) {
			say(session,
			    "stopped at region %" PRIu32 " of %" PRIu64
			    "; the next 'clogctl verify' continues there",
			    verifier_place(session->verifier), session->result.regions);
			return false;
		}
		if (!leg_reader_is_current(&session->legs)) {
			say(session, "stopped: the mirror has a new table; verify it again");
			session->leg_failed = true;
			return false;
		}
		if (leg_reader_open(&session->legs)) {
			say(session, "stopped: cannot open %s: %s",
			    session->names[session->legs.failed], strerror(-session->legs.error));
			session->leg_failed = true;
			return false;
		}
		state = run_batch(session, &rest_ms);
		leg_reader_close(&session->legs);
		show_progress(session);
		if (session->failed_regions >= UNREADABLE_MAX) {
			say(session, "stopped: cannot read %s",
			    session->names[session->legs.failed]);
			session->leg_failed = true;
			return false;
		}
	} while (state != VERIFIER_DONE);
	return true;
}

/* --- the end --- */

static bool order_copy(struct session *session, const struct regionset *regions, size_t source)
{
	int overwritten = verify_copy_find_overwritten(session->legs.uuid);
	uint16_t passed_over = 0;

	for (size_t leg = 0; leg < source; leg++)
		passed_over |= PLACE_BIT(verify_legs_place(session->log, &session->legs, leg));
	clear_progress(session);
	if (overwritten) {
		say(session,
		    "nothing was copied, because another program has written to leg %d: take that "
		    "out with 'clogctl leg %s fail %d', and see 'clogctl examine'",
		    overwritten, session->log->title, overwritten);
		return false;
	}
	if (leg_reader_is_current(&session->legs) &&
	    verify_copy(session->legs.uuid, regions, passed_over, session->object ? NULL : stdout))
		return true;
	say(session,
	    "nothing was copied: clogd does not permit it now. 'clogctl status' shows why");
	return false;
}

/* Once, at the end: each node suspends and resumes the mirror for it. */
static void copy_regions(struct session *session, const struct regionset *regions)
{
	if (regionset_is_empty(regions) || !order_copy(session, regions, session->source))
		return;
	say(session, "%" PRIu64 " region%s copied from %s to the other legs now",
	    regionset_count(regions), regionset_count(regions) == 1 ? " is" : "s are",
	    session->names[session->source]);
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		if (kind != FINDING_UNREADABLE)
			regionset_remove_all(session->result.found[kind], regions);
	regionset_remove_all(session->result.zeroed_first, regions);
}

/* Whether a resync of the region from that leg can end, and loses nothing. If not, it says why. */
static bool may_resync(struct session *session, uint64_t region, size_t source)
{
	struct bad_sectors bad;

	if (!bad_sectors_find(&session->legs, region, session->log->region_bytes, &bad))
		say(session,
		    "region %" PRIu64 " is left alone: too much of it cannot be read on %s", region,
		    session->names[session->legs.failed]);
	/* The legs before that one would be out of use, and could not help out. */
	else if (source > 0 && bad.legs & (1U << source))
		say(session,
		    "region %" PRIu64
		    " is left alone: its legs differ, and %s cannot read sector %" PRIu64
		    ". Write that sector through the mirror, and verify again",
		    region, session->names[source], bad.first[source]);
	else if (source == 0 && bad.legs & 1 && !session->log->repairs_sectors)
		say(session,
		    "region %" PRIu64 " is left alone: sector %" PRIu64
		    " of the first leg is rewritten "
		    "only if all nodes run this version of clogd, and it handles the mirror's "
		    "disks",
		    region, bad.first[0]);
	else
		return true;
	return false;
}

/*
 * Takes the regions that must not be copied out of `differing`. Adds to `equal` those that have bad sectors and no differences,
 * and can be resynced.
 */
static void sort_unreadable(struct session *session, struct regionset *differing,
			    struct regionset *equal)
{
	const struct result *result = &session->result;
	const struct regionset *regions = result->found[FINDING_UNREADABLE];

	for (uint64_t region = regionset_next(regions, 0); region != REGION_NONE;
	     region = regionset_next(regions, region + 1)) {
		if (regionset_contains(differing, (uint32_t)region)) {
			if (!may_resync(session, region, session->source))
				(void)regionset_remove(differing, (uint32_t)region);
		} else if (!regionset_contains(result->zeroed_first, (uint32_t)region) &&
			   may_resync(session, region, 0)) {
			(void)regionset_add(equal, (uint32_t)region);
		}
	}
}

/* Waits for the copies, and forgets the bad sectors that are gone. Returns the legs that still have some, a bit each. */
static uint16_t read_bad_sectors_again(struct session *session)
{
	struct regionset *regions = session->result.found[FINDING_UNREADABLE];
	uint16_t legs = 0;
	struct bad_sectors bad;

	if (regionset_is_empty(regions))
		return 0;
	(void)verify_copy_wait(session->legs.uuid);
	for (uint64_t region = regionset_next(regions, 0); region != REGION_NONE;
	     region = regionset_next(regions, region + 1)) {
		if (bad_sectors_find(&session->legs, region, session->log->region_bytes, &bad) &&
		    !bad.legs)
			(void)regionset_remove(regions, (uint32_t)region);
		legs |= bad.legs;
	}
	return legs;
}

static void say_rewritten(struct session *session, uint64_t before)
{
	uint64_t left = result_count(&session->result, FINDING_UNREADABLE);

	if (before > left)
		say(session, "the bad sectors of %" PRIu64 " region%s have been rewritten",
		    before - left, before - left == 1 ? "" : "s");
	if (left)
		say(session, "%" PRIu64 " region%s bad sectors: 'clogctl verify %s' names them",
		    left, left == 1 ? " still has" : "s still have", session->log->title);
}

/*
 * A resync rewrites bad sectors. They come first, because a source other than the first leg is the only complete one for a while.
 * Zeros on the first leg are what an erased disk looks like: they replace data only if that leg was asked for by name.
 */
static void repair(struct session *session)
{
	const struct result *result = &session->result;
	struct regionset *differing = regionset_new();
	struct regionset *equal = regionset_new();
	uint64_t spared = session->options->source ? 0 : regionset_count(result->zeroed_first);
	uint64_t unreadable = result_count(result, FINDING_UNREADABLE);
	uint16_t bad_legs;

	regionset_add_all(differing, result->found[FINDING_DIFFERS]);
	regionset_add_all(differing, result->found[FINDING_ZEROED]);
	regionset_add_all(differing, result->found[FINDING_UNPROVEN]);
	if (spared)
		regionset_remove_all(differing, result->zeroed_first);
	sort_unreadable(session, differing, equal);
	if (!regionset_is_empty(equal))
		(void)order_copy(session, equal, 0);
	bad_legs = read_bad_sectors_again(session);
	if (session->source > 0 && bad_legs & (1U << session->source)) {
		say(session, "no differences were copied, because %s has bad sectors",
		    session->names[session->source]);
	} else if (!regionset_is_empty(differing)) {
		copy_regions(session, differing);
		(void)read_bad_sectors_again(session);
	}
	say_rewritten(session, unreadable);
	regionset_free(differing);
	regionset_free(equal);
	if (spared)
		say(session,
		    "%" PRIu64 " region%s not copied, because the zeros are on the first leg, %s: "
		    "name the right leg with '--copy-from'",
		    spared, spared == 1 ? " is" : "s are", session->names[0]);
}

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
		clear_progress(session);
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
		say(session, "continues at region %" PRIu64, session->result.place);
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
	clear_progress(session);
	if (session->object)
		verify_add_result(&session->result, session->object);
	else
		printf("%s: %s\n", session->log->title, summary);
	if (is_done && session->options->copies)
		repair(session);
	keep(session);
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
