// `quorate learn`: shows the lessons on a terminal. The demo runs their steps.
#pragma once

#include "server/demo/demo.h"

namespace quorate::server {

struct LearnFlags {
  int lesson = 0;  // 0: all
  int port = DemoFlags().port;
  bool yes = false, list = false;
};

// Returns the exit code.
int run_learn(const LearnFlags& flags);

}  // namespace quorate::server
