/* The text of `stagger status`, formatted from the agent's answer. It decides nothing: two lines on
 * the same subject come from one value of the agent (struct validator_status), and nothing is said
 * twice (once.h). The first lines hold what someone in a hurry needs (verdict, problems,
 * state, reason and time), so a small terminal still shows them. */
#ifndef STAGGER_NODE_COMMAND_STATUS_PAGE_H
#define STAGGER_NODE_COMMAND_STATUS_PAGE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/ioctl.h>

/* Prints the status with one labeled line for each subject, without wrapping. The draw and gossip
 * are left out unless they explain a wait or a problem, and what is over has one line. */
void status_page(FILE *out, const json_t *status);

/* Does the same, and leaves nothing out. */
void status_page_print_details(FILE *out, const json_t *status);

/* Copies the time of day, "19:15:18 UTC", from a timestamp such as "2026-11-21T19:15:18.298Z".
 * Returns `text`. */
const char *status_page_format_clock(const char *time, char text[16]);

/* Returns the size of the terminal on standard output; 80 by 24 if it reports none, or a tiny
 * one. */
struct winsize status_page_measure_terminal(void);

/* Prints the text to fit a terminal of this size. Lines wrap between words. Only if the whole text
 * does not fit, they are cut after a few rows, and it returns false. */
bool status_page_fit_terminal(FILE *out, const char *text, int columns, int rows);

/* Prints one line, wrapped between words at `columns`. Further rows are indented by `hanging`. */
void status_page_print_wrapped(FILE *out, const char *text, int hanging, int columns);

#endif
