// Further executors for a node's sessions: threads on a real host, more executors of the one thread
// in the simulator. Used on the store's executor, and outlives the node.
#pragma once

#include <functional>
#include <vector>

#include "runtime/env.h"
#include "runtime/store_lock.h"
#include "runtime/temporary_file.h"

namespace quorate::runtime {

// Where sessions should run.
struct Spread {
  uint32_t reactors = 0;       // on session reactors 1 to this; 0: on the store reactor
  bool shuffle = false;        // for tests: they move on after each transaction, to the store's too
  std::vector<int> cpus = {};  // to which session reactors 1, 2, ... are bound; empty: to none
};

struct ClientLoad {
  uint64_t finished = 0;  // transactions so far
  size_t clients = 0;
};

class Cores {
 public:
  struct Core {
    Env*
        env;  // without disk, and without network until its user makes a branch; lives as long as the Cores
    TemporarySpace* files;
  };
  virtual ~Cores() = default;
  virtual uint32_t limit() const = 0;  // of session reactors
  // Starts the next one.
  virtual Result<Core> start() = 0;
  // Runs `last` on it, after which nothing runs there. Blocks until then.
  virtual void stop(CoreId core, Callback last) = 0;
  virtual StoreLock& store_lock() = 0;
  // Returns when sessions should be spread otherwise.
  virtual Task<Spread> next_spread(std::function<ClientLoad()> load) = 0;
};

// What a Stream is besides where it can change executors. Any other keeps its session where it is.
class MovableStream {
 public:
  // On its executor, while no read or write runs. Until attach() it can only be destroyed, on any
  // thread.
  virtual void detach() = 0;
  virtual void attach(Env& env) = 0;  // on env's executor
  // The processor on which its last packet arrived; -1: not known.
  virtual int incoming_cpu() { return -1; }

 protected:
  ~MovableStream() = default;
};

}  // namespace quorate::runtime
