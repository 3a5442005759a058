// What subscriptions use of their node. All of it is on the store's reactor.
#pragma once

#include "runtime/env.h"
#include "runtime/tls_dialer.h"

namespace quorate::sql {
struct NodeServices;
}
namespace quorate::pgwire {
class CancelRegistry;
}

namespace quorate::replication {

struct SubscriberOptions {
  bool connects = true;     // false where a script is only tried out
  runtime::TlsDialers tls;  // empty: there is no TLS
  // A publisher that is silent for so long is given up. To make a slot it waits for its writers.
  runtime::Duration stream_patience = std::chrono::minutes(1);
  runtime::Duration command_patience = std::chrono::minutes(30);
  // Of messages that wait to be applied. A larger transaction is written in parts.
  size_t batch_bytes = 2u << 20;
};

struct SubscriberContext {
  runtime::Env& env;
  sql::NodeServices& services;
  const SubscriberOptions options;
  pgwire::CancelRegistry* pids = nullptr;  // set before a job runs

  Counter& changes = env.metrics->counter("quorate_subscription_changes_total",
                                          "Changes that subscriptions have applied");
  Counter& missing_rows =
      env.metrics->counter("quorate_subscription_missing_rows_total",
                           "Updates and deletes from a publisher that found no row");
  Counter& errors = env.metrics->counter("quorate_subscription_errors_total",
                                         "Errors that have stopped or held up a subscription");
};

}  // namespace quorate::replication
