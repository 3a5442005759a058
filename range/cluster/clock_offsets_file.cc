#include "range/cluster/clock_offsets_file.h"

#include "base/archive.h"

namespace quorate::range {
namespace {

constexpr const char* kClockOffsetsFile = "clock-offsets";

// Frozen: on disk.
struct StoredClockOffsets {
  static constexpr uint8_t kFormat = 1;
  uint8_t format = kFormat;
  std::vector<ClockOffset> changes;
  template <class A>
  void serialize(A& a) {
    a(format, changes);
  }
};

}  // namespace

runtime::Task<Status> ClockOffsetsFile::load() {
  const Result<Bytes> kept = co_await env_.disk->read_file(kClockOffsetsFile);
  if (kept.status().code() == StatusCode::kNotFound) co_return Status();
  CO_RETURN_IF_ERROR(kept.status());
  StoredClockOffsets stored;
  if (!decode(*kept, stored).ok() || stored.format != StoredClockOffsets::kFormat) {
    co_return corruption("the file \"clock-offsets\" in the data directory is damaged")
        .with_hint("Remove it. The node gets the offsets from other nodes, or from its clock.");
  }
  saved_ = ClockOffsets(stored.changes).digest();
  clock_.set_offsets(clock_.offsets()->with(stored.changes));
  co_return Status();
}

runtime::Task<bool> ClockOffsetsFile::save() {
  const Status turn = co_await writing_.acquire(1);
  if (!turn.ok()) co_return false;
  const auto release = [](runtime::Semaphore* s) { s->release(1); };
  const std::unique_ptr<runtime::Semaphore, void (*)(runtime::Semaphore*)> held(&writing_, release);
  const std::shared_ptr<const ClockOffsets> offsets = clock_.offsets();
  if (offsets->digest() == saved_) co_return true;
  StoredClockOffsets stored;
  stored.changes = offsets->changes();
  Bytes content = encode(stored);
  const Status written = co_await env_.disk->write_file(kClockOffsetsFile, std::move(content));
  if (written.ok()) saved_ = offsets->digest();
  if (!std::exchange(has_failed_, !written.ok()) && has_failed_)
    env_.log.warning("could not save the clock offsets: {}", written.message());
  co_return written.ok();
}

runtime::Task<void> ClockOffsetsFile::save_until_done() {
  for (;;) {
    const bool saved = co_await save();
    if (saved) co_return;
    const Status slept = co_await runtime::sleep_for(*env_.executor, std::chrono::seconds(1));
    if (!slept.ok()) co_return;
  }
}

}  // namespace quorate::range
