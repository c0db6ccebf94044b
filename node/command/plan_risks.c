/* Asks the chain what a KIRA plan would do (plan_risks.h). */
#include <stddef.h>
