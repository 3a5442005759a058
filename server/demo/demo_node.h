// One node of a demo, through all its starts and ends. Any thread but the node's own may call any
// member; view() never waits and is for that one too.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>

#include "server/demo/faulty_env.h"
#include "server/node_thread.h"

namespace quorate::server {

class DemoNode {
 public:
  enum class State : uint8_t { kKilled, kRunning, kPaused };
  struct View {
    uint64_t id = 0;  // in the cluster; 0 until it has served once
    State state = State::kKilled;
    bool serving = false, drained = false;
    Status failure;  // why it ended by itself
    bool removed() const { return failure.message().ends_with("was removed from the cluster"); }
  };
  // Who gives a command. A node that stops itself must send the answer first.
  struct Caller {
    const runtime::Executor* executor = nullptr;
    std::function<void(const std::string&)> answer_early;
  };

  DemoNode(const FaultBoard& board, size_t slot) : board_(board), slot_(slot) {}
  ~DemoNode() { retire(); }

  size_t slot() const { return slot_; }
  View view() const;

  // Does nothing unless the node is killed. Returns before it serves.
  Status start(NodeThread::Options options);
  void kill(const Caller& caller, const std::string& answer);
  // Of a killed node: its next start is that of another.
  void forget();
  // Kills it, and refuses to start it again.
  void retire();
  // Blocks the node's reactor, as SIGSTOP would. Its sockets stay open.
  void pause(const Caller& caller, const std::string& answer);
  void resume();
  // Moves its leases away. It takes none until undrain() or its next start.
  Status drain();
  void undrain();
  // Empty unless it serves and answers.
  std::vector<range::RangeStatus> led_ranges();

 private:
  void supervise();
  void enter(State state, const Caller& caller, const std::string& answer);
  // Runs `question` on the node's reactor, and waits a short time for it.
  template <class T>
  std::optional<T> ask(std::function<T(node::Node&)> question);

  const FaultBoard& board_;
  const size_t slot_;
  std::atomic<bool> retired_{false};
  std::mutex changing_;  // one change of state at a time; guards the next three
  std::thread supervisor_;
  std::unique_ptr<FaultyEnv> faults_;
  const runtime::Executor* executor_ = nullptr;

  mutable std::mutex mutex_;  // never held while waiting
  std::condition_variable changed_;
  View view_;
  bool blocked_ = false;
  std::unique_ptr<NodeThread> thread_;
};

}  // namespace quorate::server
