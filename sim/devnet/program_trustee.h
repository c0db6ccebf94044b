/* The part of the imitated dcld that makes and runs a chain of one trustee. */
#ifndef STAGGER_SIM_DEVNET_PROGRAM_TRUSTEE_H
#define STAGGER_SIM_DEVNET_PROGRAM_TRUSTEE_H

/* Runs the command with these arguments, and returns its exit status. Returns -1 if it is not one
 * of that part. */
int devnet_trustee_run_command(const char *home, const char *version, int argc, char **argv);

#endif
