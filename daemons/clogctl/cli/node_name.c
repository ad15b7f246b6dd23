/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/cli/node_name.h"

#include <corosync/cmap.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/text_append.h"
#include "daemons/clogctl/print/text.h"

#define LIST_SIZE 1024

enum match { MATCH_NONE, MATCH_HOST, MATCH_WHOLE }; /* from worst to best */

struct search {
	const char *word;
	enum match best;
	unsigned int best_count; /* nodes that match so well */
	uint32_t node;           /* the last of them */
	char list[LIST_SIZE];    /* of all nodes, for a message */
};

/* To be freed; NULL if the node has no such key. */
static char *read_text(cmap_handle_t cmap, unsigned int index, const char *member)
{
	char key[CMAP_KEYNAME_MAXLEN];
	char *text;

	(void)snprintf(key, sizeof(key), "nodelist.node.%u.%s", index, member);
	return cmap_get_string(cmap, key, &text) == CS_OK ? text : NULL;
}

static enum match compare(const char *word, const char *name)
{
	size_t length = strlen(word);

	if (!name || strncasecmp(word, name, length) != 0)
		return MATCH_NONE;
	if (!name[length])
		return MATCH_WHOLE;
	return name[length] == '.' && !strchr(word, '.') ? MATCH_HOST : MATCH_NONE;
}

/* False after the last node. */
static bool search_node(cmap_handle_t cmap, unsigned int index, struct search *search)
{
	char key[CMAP_KEYNAME_MAXLEN];
	char *address;
	char *name;
	enum match by_address;
	enum match match;
	uint32_t node;

	(void)snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", index);
	if (cmap_get_uint32(cmap, key, &node) != CS_OK)
		return false;
	name = read_text(cmap, index, "name");
	address = read_text(cmap, index, "ring0_addr");
	match = compare(search->word, name);
	by_address = compare(search->word, address);
	if (by_address > match)
		match = by_address;
	if (match > search->best) {
		search->best = match;
		search->best_count = 0;
	}
	if (match == search->best) {
		search->best_count++;
		search->node = node;
	}
	text_append(search->list, sizeof(search->list), "%s%" PRIu32, index ? ", " : "", node);
	if (name || address)
		text_append(search->list, sizeof(search->list), " (%s)", name ? name : address);
	free(name);
	free(address);
	return true;
}

int node_name_find(const struct command *command, const char *word, uint32_t *node)
{
	struct search search = {.word = word};
	unsigned int count = 0;
	cmap_handle_t cmap;

	if (text_parse_id(word, node))
		return 0;
	if (!word[strspn(word, "0123456789")])
		return command_fail(command, "'%s' is not a node ID, a number from 1 to %" PRIu32,
				    word, UINT32_MAX);
	if (cmap_initialize(&cmap) == CS_OK) {
		while (search_node(cmap, count, &search))
			count++;
		(void)cmap_finalize(cmap);
	}
	if (!count)
		return command_fail(command,
				    "'%s' is not a node ID, and Corosync's node list cannot be "
				    "read; 'clogctl status' shows the IDs",
				    word);
	if (search.best == MATCH_NONE || search.best_count > 1)
		return command_fail(command, "'%s' names %s node; the nodes are %s", word,
				    search.best == MATCH_NONE ? "no" : "more than one",
				    search.list);
	*node = search.node;
	return 0;
}
