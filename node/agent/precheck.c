/* Checks whether the node can start again. */
#include "node/agent/check_finding.h"
