// Asserts a rule of docs/dev/safety.md, where no input from a client or another node can break it.
//
// With a planted bug it asserts nothing. The bug is there to show that the simulator's checkers find
// what follows from it, and a failed check would end the run before they could.
#pragma once

#include "base/check.h"
#include "base/planted.h"

#define CHECK_RULE(rule, planted, cond)                                        \
  do {                                                                         \
    if (__builtin_expect(!(cond), 0) && !(planted).any())                      \
      ::quorate::check_failed(__FILE__, __LINE__, #cond, "safety rule " rule); \
  } while (0)
