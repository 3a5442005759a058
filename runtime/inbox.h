// Runs work on another executor of the same node. A call takes one message there and one back:
//
//   Task<Status> call = inbox.call(here, token, [key](CancelToken t) { return look_up(key, t); });
//
// The work must own its arguments, because it may outlive its caller, and either thread may destroy
// the work and its result. If the token is cancelled or the caller is destroyed, a further message
// cancels the work's own token. A caller that still exists always waits for the answer. The inbox
// has no limit of its own: each caller has one call in it.
#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "runtime/sync.h"

namespace quorate::runtime {

class Inbox {
 public:
  explicit Inbox(Executor& executor) : executor_(executor), scope_(executor) {}
  Executor& executor() const { return executor_; }

  // Must be called on the executor `from`. `work` takes a CancelToken and returns a Task of a
  // value.
  template <class Work>
  std::invoke_result_t<Work, CancelToken> call(Executor& from, CancelToken token, Work work) {
    using T = decltype(work(token).await_resume());
    auto shared = std::make_shared<Call<T>>(from, executor_);
    shared->work = std::move(work);
    return await_answer(std::move(shared), std::move(token));
  }
  // The same for a plain function, which does not wait.
  template <class Function>
  Task<std::invoke_result_t<Function>> ask(Executor& from, Function function) {
    return call(from, {}, [function = std::move(function)](CancelToken) mutable {
      return at_once(function());
    });
  }

  // Destroys the work in progress. Call it on the inbox's executor, as the last thing that runs
  // there.
  void close() { scope_.cancel_all(); }
  // Calls that were sent and have not arrived.
  uint64_t under_way() const { return under_way_.load(); }
  bool planted_loss = false;  // base/planted.h: lose_hop_at_shutdown

 private:
  struct CallBase : std::enable_shared_from_this<CallBase> {
    CallBase(Executor& from, Executor& to) : from(from), to(to), answered(from) {}
    void send_cancel(Status reason) {
      to.post([self = shared_from_this(), reason] { self->cancel.cancel(reason); });
    }
    Executor &from, &to;
    Event answered;       // the caller's
    CancelSource cancel;  // the work's
  };
  template <class T>
  struct Call : CallBase {
    using CallBase::CallBase;
    absl::AnyInvocable<Task<T>(CancelToken)> work;
    std::optional<T> result;
  };
  struct Caller {
    ~Caller() {
      if (!call->answered.is_set()) call->send_cancel(cancelled());
    }
    CallBase* call;
  };

  template <class T>
  static Task<T> at_once(T value) {
    co_return std::move(value);
  }
  template <class T>
  void send(std::shared_ptr<Call<T>> call) {
    under_way_.fetch_add(1);
    executor_.post([this, call = std::move(call)]() mutable {
      if (planted_loss) return;
      under_way_.fetch_sub(1);
      scope_.spawn_now(serve(std::move(call)));
    });
  }
  template <class T>
  static void answer(std::shared_ptr<Call<T>> call) {
    Executor& from = call->from;
    from.post([call = std::move(call)] { call->answered.set(); });
  }
  template <class T>
  static Task<void> serve(std::shared_ptr<Call<T>> call) {
    {
      Task<T> task = call->work(call->cancel.token());
      T result = co_await task;
      call->result.emplace(std::move(result));
    }
    answer(std::move(call));
  }
  template <class T>
  Task<T> await_answer(std::shared_ptr<Call<T>> call, CancelToken token) {
    if (token.cancelled()) call->cancel.cancel(token.status());
    send(call);
    const Caller caller{call.get()};
    Task<Status> waiting = call->answered.wait(token);
    const Status waited = co_await waiting;
    if (!waited.ok()) {
      call->send_cancel(waited);
      waiting = call->answered.wait();
      (void)co_await waiting;
    }
    co_return std::move(*call->result);
  }

  Executor& executor_;
  std::atomic<uint64_t> under_way_{0};
  TaskScope scope_;
};

}  // namespace quorate::runtime
