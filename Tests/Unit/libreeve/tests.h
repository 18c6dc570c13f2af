#pragma once

/// Prints the name of a test and runs it. Each name states the claim that the test checks.
void run_test(const char *name, void (*test)(void));
#define RUN(test) run_test(#test, test)

void run_offer_tests(void);
void run_request_tests(void);
void run_demand_tests(void);
void run_stream_tests(void);
void run_nonsense_tests(void);
void run_inside_tests(void);
void run_login_tests(void);
