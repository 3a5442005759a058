// Reads a publisher's stream while changes are applied, and tells it the position. So the publisher
// hears of us however long a row's lock is waited for.
#pragma once

#include "pgwire/client/client.h"
#include "replication/lsn.h"
#include "runtime/sync.h"

namespace quorate::replication {

class Receiver {
 public:
  // The stream has begun. No more is read while `bytes_max` wait.
  Receiver(pgwire::Client& client, size_t bytes_max, Lsn position);

  // The CopyData that has arrived; waits for at least one.
  runtime::Task<Result<std::vector<Bytes>>> take(runtime::CancelToken cancel);
  // The publisher may forget what commits below it.
  void confirm(Lsn position);

 private:
  runtime::Task<Status> keep_reading();
  runtime::Task<Status> keep_reporting();
  runtime::Task<void> note_end(runtime::Task<Status> work);

  pgwire::Client& client_;
  runtime::Executor& executor_ = *client_.env().executor;
  const size_t bytes_max_;
  Lsn confirmed_;
  std::vector<Bytes> messages_;
  size_t bytes_ = 0;
  Status ended_;
  runtime::Event arrived_{executor_}, taken_{executor_}, report_due_{executor_};
  runtime::TaskScope scope_{executor_};
};

}  // namespace quorate::replication
