/* Finds what keeps a host from being ready. */
#include "proto/base/fault.h"
