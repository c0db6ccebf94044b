/* Sanitizers make a test four times slower. Of a long list of like cases a build with them takes
 * one in n, any other build all of them. */
#ifndef STAGGER_TESTS_SUPPORT_EFFORT_H
#define STAGGER_TESTS_SUPPORT_EFFORT_H

#ifdef __SANITIZE_ADDRESS__
#define ONE_IN(n) (n)
#else
#define ONE_IN(n) 1
#endif

#endif
