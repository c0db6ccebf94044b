/* Writes a node's log as a real node does (tests/node/recordings), by log_format and log_level of
 * its config.toml:
 *
 *     TIME ERR CONSENSUS FAILURE!!! err="..." module=consensus stack="goroutine 1 ..."
 *     {"level":"error","module":"consensus","err":"...","stack":"...","time":"...","message":"..."}
 */
#ifndef STAGGER_SIM_DEVNET_NODE_LOG_H
#define STAGGER_SIM_DEVNET_NODE_LOG_H

/* Reads how the node with this home logs. */
void log_configure(const char *home);

__attribute__((format(printf, 1, 2))) void log_info(const char *format, ...);
__attribute__((format(printf, 1, 2))) void log_error(const char *format, ...);

/* Logs the panic that ends a node's consensus, with a stack. */
__attribute__((format(printf, 1, 2))) void log_consensus_failure(const char *format, ...);

/* Logs the error with which a node's command ends. */
__attribute__((format(printf, 1, 2))) void log_exit(const char *format, ...);

/* Prints the panic that ends a node, with a stack. No logger writes that. */
void log_panic(const char *words);

#endif
