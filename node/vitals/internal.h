/* What the files of the writer call in one another (writer.h). */
#ifndef STAGGER_NODE_VITALS_INTERNAL_H
#define STAGGER_NODE_VITALS_INTERNAL_H

#include "node/vitals/writer.h"

/* Ends the run if a driver that sees no exits has missed one. */
void writer_infer_exit(struct agent *agent);
/* Finds the age of a process that the agent has found running, and that has yet to answer. */
void writer_date_found_process(struct agent *agent);

void writer_listen_to_node(struct agent *agent);
void writer_poll_questions(struct agent *agent);

/* Asks the node for the signatures in its latest block, unless the feed has fresh evidence. */
void writer_check_signatures(struct agent *agent);
void writer_poll_latest_commit(struct agent *agent);
/* Returns whether the chain can rest, and its latest block lacks a vote that was due. */
bool writer_lacks_final_vote(const struct agent *agent);

void writer_poll_sources(struct agent *agent);

void writer_load_file(struct agent *agent);
/* Writes vitals.json if it has changed. After a failure the next call tries again. */
void writer_save_file(struct agent *agent);

#endif
