/* Lists the warnings about a request. */
#include "node/agent/check_finding.h"
