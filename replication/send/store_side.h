// How a session reaches what runs on the store's reactor.
#pragma once

#include "replication/send/slots.h"
#include "runtime/contain.h"
#include "runtime/inbox.h"

namespace quorate::replication {

struct StoreSide {
  runtime::Env* env = nullptr;  // the store's, as the next two
  range::RangeRouter* router = nullptr;
  Slots* slots = nullptr;
  std::string cluster;  // its identity, in hex digits
  runtime::Executor* here = nullptr;
  runtime::Inbox* inbox = nullptr;  // null on the store's reactor itself

  StoreSide from(runtime::Executor& executor, runtime::Inbox& store) const {
    return {env, router, slots, cluster, &executor, &store};
  }

  // `function(arguments..., token)`, which takes them by value.
  template <class Function, class... Arguments>
  auto call(runtime::CancelToken token, Function function, Arguments... arguments) const {
    auto work = [env = env, function, arguments...](runtime::CancelToken t) {
      return runtime::contained(env, "logical replication",
                                std::invoke(function, arguments..., std::move(t)));
    };
    if (inbox == nullptr) return work(std::move(token));
    return inbox->call(*here, std::move(token), std::move(work));
  }
};

}  // namespace quorate::replication
