// How long the cluster keeps old versions: what ALTER SYSTEM sets. One system row holds both
// values.
#pragma once

#include "base/shared.h"
#include "base/status.h"
#include "base/timestamp.h"
#include "runtime/cancel.h"
#include "runtime/task.h"

namespace quorate::txn {

class Client;
class Transaction;

// In seconds; zero: the default.
struct HistorySettings {
  static constexpr uint32_t kDefaultMaxProtection = 24 * 3'600;
  using Field = uint32_t HistorySettings::*;
  uint32_t history = 0;  // never less than Client::least_history is kept
  uint32_t max_protection = 0;
};

// The newest that a node has read or written. Its reactors share it.
class KnownHistorySettings {
 public:
  HistorySettings get() const { return newest_.lock()->second; }
  void learn(Timestamp at, HistorySettings settings);

 private:
  Guarded<std::pair<Timestamp, HistorySettings>> newest_;
};

// Both tell `client->history_settings`.
runtime::Task<Result<HistorySettings>> read_history_settings(Client* client, Transaction* txn);
// In a transaction of its own. A null `field` sets all.
runtime::Task<Status> write_history_setting(Client* client, HistorySettings::Field field,
                                            uint32_t seconds, runtime::CancelToken cancel);

}  // namespace quorate::txn
