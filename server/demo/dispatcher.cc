#include "server/demo/dispatcher.h"

#include "runtime/sync.h"
#include "server/demo/report.h"

namespace quorate::server {
namespace {

constexpr size_t kRunningCommandsMax = 64;

// Takes an answer from another thread. By then the waiter and its executor may be gone.
class Mailbox {
 public:
  explicit Mailbox(runtime::Executor& executor) : answer(executor), executor_(executor) {
    address_->mailbox = this;
  }
  ~Mailbox() {
    std::lock_guard lock(address_->mutex);
    address_->mailbox = nullptr;
  }

  DemoDispatcher::Reply reply() const {
    return [address = address_](Result<std::string> result) {
      std::lock_guard lock(address->mutex);
      if (address->mailbox == nullptr) return;
      address->mailbox->executor_.post([address, result] {
        if (address->mailbox != nullptr) address->mailbox->answer.set(result);
      });
    };
  }

  runtime::OneShot<Result<std::string>> answer;

 private:
  struct Address {
    std::mutex mutex;
    Mailbox* mailbox = nullptr;  // written on the executor only
  };
  runtime::Executor& executor_;
  const std::shared_ptr<Address> address_ = std::make_shared<Address>();
};

}  // namespace

runtime::Task<Result<std::string>> DemoDispatcher::run(runtime::Executor* caller, Words words) {
  Mailbox mailbox(*caller);
  submit(std::move(words), caller, mailbox.reply());
  runtime::Task<Status> waiting = mailbox.answer.wait();
  CO_RETURN_IF_ERROR(co_await waiting);
  co_return mailbox.answer.take();
}

void DemoDispatcher::submit(Words words, const runtime::Executor* caller, Reply reply) {
  if (words == Words{"state"}) return reply(demo_state(cluster_));
  if (words == Words{"lessons"}) return reply(lessons_json());
  if (!cluster_.running()) return reply(failed_precondition("the demo is starting or stopping"));
  std::lock_guard lock(mutex_);
  commands_.remove_if([](const std::future<void>& command) {
    return command.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  });
  if (commands_.size() >= kRunningCommandsMax)
    return reply(resource_exhausted("too many commands of the demo are running"));
  commands_.push_back(std::async(std::launch::async,
                                 [this, words, caller, reply] { execute(words, caller, reply); }));
}

void DemoDispatcher::execute(const Words& words, const runtime::Executor* caller,
                             const Reply& reply) {
  if (!words.empty() && words[0] == "lesson") return reply(lessons_.run(words));
  bool answered = false;
  const auto answer = [&](Result<std::string> result) {
    if (!std::exchange(answered, true)) reply(std::move(result));
  };
  answer(run_demo_command(cluster_, words, {caller, answer}));
}

}  // namespace quorate::server
