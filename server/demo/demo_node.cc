#include "server/demo/demo_node.h"

namespace quorate::server {
namespace {

constexpr auto kAskPatience = std::chrono::seconds(2);
constexpr auto kDrainPatience = std::chrono::seconds(30);
// For an answer to leave a node that is about to stop.
constexpr auto kLastAnswerTime = std::chrono::milliseconds(100);

runtime::Task<void> drain_leases(node::Node* node, std::shared_ptr<std::promise<Status>> done) {
  const runtime::Instant deadline = node->kv().env().executor->now() + kDrainPatience;
  const Status drained = co_await node->kv().drain(deadline);
  done->set_value(drained);
}

}  // namespace

template <class T>
std::optional<T> DemoNode::ask(std::function<T(node::Node&)> question) {
  const auto promise = std::make_shared<std::promise<T>>();
  auto future = promise->get_future();
  {
    std::lock_guard lock(mutex_);
    if (thread_ == nullptr || blocked_) return std::nullopt;
    thread_->post([promise, question](node::Node& node) { promise->set_value(question(node)); });
  }
  if (future.wait_for(kAskPatience) != std::future_status::ready) return std::nullopt;
  return future.get();
}

DemoNode::View DemoNode::view() const {
  std::lock_guard lock(mutex_);
  return view_;
}

Status DemoNode::start(NodeThread::Options options) {
  std::lock_guard changing(changing_);
  if (retired_) return failed_precondition("the demo is stopping");
  if (view().state != State::kKilled) return {};
  if (supervisor_.joinable()) supervisor_.join();
  options.wrap_env = [this](runtime::Env& env) {
    faults_ = std::make_unique<FaultyEnv>(env, board_, slot_);
    executor_ = env.executor;
  };
  auto thread = std::make_unique<NodeThread>(std::move(options));
  RETURN_IF_ERROR(thread->open());
  std::lock_guard lock(mutex_);
  thread_ = std::move(thread);
  view_.state = State::kRunning;
  view_.failure = Status();
  supervisor_ = std::thread([this] { supervise(); });
  return {};
}

// Frees the node's ports and directory when it ends, whether it was killed or gave up.
void DemoNode::supervise() {
  if (thread_->started().get().ok()) {
    thread_->post([this](node::Node& node) {
      std::lock_guard lock(mutex_);
      view_.id = node.kv().id().value;
      view_.serving = true;
    });
  }
  const Status failure = thread_->join();
  std::unique_ptr<NodeThread> ended;  // destroyed after the lock is released
  std::lock_guard lock(mutex_);
  ended = std::move(thread_);
  if (view_.state != State::kKilled) view_.failure = failure;
  view_.state = State::kKilled;
  view_.serving = view_.drained = blocked_ = false;
}

void DemoNode::enter(State state, const Caller& caller, const std::string& answer) {
  {
    std::lock_guard lock(mutex_);
    if (thread_ == nullptr) return;
    view_.state = state;
  }
  if (caller.executor != executor_) return;
  caller.answer_early(answer);
  ask<bool>([](node::Node&) { return true; });
  std::this_thread::sleep_for(kLastAnswerTime);
}

void DemoNode::kill(const Caller& caller, const std::string& answer) {
  std::lock_guard changing(changing_);
  enter(State::kKilled, caller, answer);
  {
    std::lock_guard lock(mutex_);
    if (thread_ != nullptr) thread_->request_stop(false);
    blocked_ = false;
  }
  changed_.notify_all();
  if (supervisor_.joinable()) supervisor_.join();
}

void DemoNode::forget() {
  std::lock_guard lock(mutex_);
  if (thread_ == nullptr) view_ = {};
}

void DemoNode::retire() {
  retired_ = true;
  kill({}, "");
}

void DemoNode::pause(const Caller& caller, const std::string& answer) {
  std::lock_guard changing(changing_);
  enter(State::kPaused, caller, answer);
  std::unique_lock lock(mutex_);
  if (thread_ == nullptr || std::exchange(blocked_, true)) return;
  const auto reached = std::make_shared<bool>(false);
  thread_->post([this, reached](node::Node&) {
    std::unique_lock held(mutex_);
    *reached = true;
    changed_.notify_all();
    changed_.wait(held, [this] { return !blocked_; });
  });
  changed_.wait_for(lock, kAskPatience, [&] { return *reached; });
}

void DemoNode::resume() {
  std::lock_guard changing(changing_);
  std::lock_guard lock(mutex_);
  if (view_.state == State::kPaused) view_.state = State::kRunning;
  blocked_ = false;
  changed_.notify_all();
}

Status DemoNode::drain() {
  const auto done = std::make_shared<std::promise<Status>>();
  auto future = done->get_future();
  {
    std::lock_guard lock(mutex_);
    if (view_.state != State::kRunning || !view_.serving)
      return failed_precondition(fmt::format("node {} is not serving", view_.id));
    view_.drained = true;
    thread_->spawn([done](node::Node& node) { return drain_leases(&node, done); });
  }
  while (future.wait_for(std::chrono::milliseconds(50)) != std::future_status::ready) {
    if (const View now = view(); now.state != State::kRunning || !now.drained)
      return failed_precondition(fmt::format("the drain of node {} was interrupted", now.id));
  }
  return future.get();
}

void DemoNode::undrain() {
  std::lock_guard lock(mutex_);
  if (!std::exchange(view_.drained, false)) return;
  thread_->post([](node::Node& node) { node.kv().cluster().mutable_self().draining = false; });
}

std::vector<range::RangeStatus> DemoNode::led_ranges() {
  using Ranges = std::vector<range::RangeStatus>;
  const auto all = [](node::Node& node) {
    return node.serving() ? node.kv().store().status() : Ranges();
  };
  Ranges ranges = ask<Ranges>(all).value_or(Ranges());
  std::erase_if(ranges, [](const range::RangeStatus& s) { return !s.leads; });
  return ranges;
}

}  // namespace quorate::server
