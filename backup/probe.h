// Checks that a file:// URL is one directory for all nodes that may take a job over.
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// node/node.proto
struct Probe {
  std::string url, name;
  template <class A>
  void serialize(A& a) {
    a(url, name);
  }
};

struct ProbeAnswer {
  std::string problem;  // empty: the node sees that object
  template <class A>
  void serialize(A& a) {
    a(problem);
  }
};

void serve_probes(const Context* context);
// Writes an object and asks the live nodes with rows for it. 55000 names one that lacks it.
// A node that does not answer is passed over. Does nothing for other URLs.
runtime::Task<Status> check_shared(const Context* context, objects::Store* store,
                                   runtime::CancelToken cancel);

}  // namespace quorate::backup
