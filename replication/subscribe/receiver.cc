#include "replication/subscribe/receiver.h"

#include "pgwire/client/pgoutput.h"

namespace quorate::replication {

using runtime::Task;

constexpr runtime::Duration kPositionReportInterval = std::chrono::milliseconds(500);

Receiver::Receiver(pgwire::Client& client, size_t bytes_max, Lsn position)
    : client_(client), bytes_max_(bytes_max), confirmed_(position) {
  scope_.spawn(note_end(keep_reading()));
  scope_.spawn(note_end(keep_reporting()));
}

Task<void> Receiver::note_end(Task<Status> work) {
  const Status failure = co_await work;
  if (ended_.ok())
    ended_ =
        unavailable(failure.message(), failure.sqlstate()).with_detail(failure.fields().detail);
  arrived_.set();
}

Task<Status> Receiver::keep_reading() {
  const runtime::CancelToken never;
  for (;;) {
    taken_.reset();
    if (bytes_ >= bytes_max_) CO_RETURN_IF_ERROR(co_await taken_.wait(never));
    CO_ASSIGN_OR_RETURN(std::optional<BytesView> data, co_await client_.read_copy(never));
    if (!data) co_return unavailable("the publisher has ended the stream");
    for (; data; data = client_.take_copy()) {
      messages_.emplace_back(*data);
      bytes_ += sizeof(Bytes) + data->size();
    }
    arrived_.set();
    co_await runtime::yield(executor_);
  }
}

// The answer to a report shows that the publisher lives, and how far it has looked.
Task<Status> Receiver::keep_reporting() {
  const runtime::CancelToken never;
  for (bool idle = true;;) {
    report_due_.reset();
    const int64_t now = protocol_time(static_cast<int64_t>(client_.env().clock->wall_micros()));
    const Bytes report =
        pgwire::pgoutput::status_update(confirmed_, confirmed_, now, idle && messages_.empty());
    CO_RETURN_IF_ERROR(co_await client_.write_copy(report, never));
    const Status due = co_await report_due_.wait(never, executor_.now() + kPositionReportInterval);
    idle = !due.ok();
  }
}

Task<Result<std::vector<Bytes>>> Receiver::take(runtime::CancelToken cancel) {
  CO_RETURN_IF_ERROR(cancel.status());
  while (messages_.empty()) {
    CO_RETURN_IF_ERROR(ended_);
    arrived_.reset();
    CO_RETURN_IF_ERROR(co_await arrived_.wait(cancel));
  }
  bytes_ = 0;
  taken_.set();
  co_return std::exchange(messages_, {});
}

void Receiver::confirm(Lsn position) {
  confirmed_ = position;
  report_due_.set();
}

}  // namespace quorate::replication
