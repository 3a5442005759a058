// The engine itself (storage/engine.h): log, memtables and checkpoint of one store, put together.
//
//   engine_impl.cc        opening, applying, views, space
//   engine_changes.cc     what was written after a time
//   engine_scans.cc       large scans: their pieces, and the helper threads that read them
//   engine_schedule.cc    when a checkpoint begins, and who waits for it
//   engine_checkpoint.cc  how a memtable gets into the checkpoint
//   engine_snapshot.cc    ranges copied out, verified and cleared
//   engine_receive.cc     ranges taken in
#pragma once

#include <deque>

#include "runtime/sync.h"
#include "storage/checkpoint.h"
#include "storage/engine.h"
#include "storage/engine_counters.h"
#include "storage/prefetcher.h"
#include "storage/read_view.h"
#include "storage/write_pace.h"
#include "storage/write_sizes.h"

namespace quorate::storage {

class EngineImpl : public Engine {
 public:
  EngineImpl(runtime::Env& env, EngineOptions options, std::unique_ptr<CheckpointStore> checkpoint);
  ~EngineImpl() override;
  runtime::Task<Status> open();

  LogStore& log() override { return *log_; }
  void apply(RangeId range, LogIndex index, std::shared_ptr<const Bytes> payload,
             BytesView operations) override;
  LogIndex applied_index(RangeId range) const override;
  LogIndex checkpointed_index(RangeId range) const override;
  bool write_stalled() const override;
  bool apply_stalled() const override { return is_overfull(1); }
  bool lets_pass(size_t bytes) const override;
  bool must_give_way(size_t bytes, bool awaited) const override;
  MemtableUse memtable_use() const override;
  bool has_large_memtables() const override;
  runtime::Task<Status> wait_for_room(runtime::CancelToken token,
                                      runtime::Instant deadline) override;
  bool write_slowed() const override { return write_stalled() || is_ahead_of_pace(); }
  runtime::Task<Status> wait_for_pace(runtime::CancelToken token,
                                      runtime::Instant deadline) override;
  std::unique_ptr<ReadView> view() override;
  ReadView& view_now() override;
  std::shared_ptr<runtime::Event> read_detached(const RowIteratorOptions& options,
                                                DetachedWork work) override;
  runtime::Task<void> wait_to_detach(runtime::CancelToken token,
                                     runtime::Instant deadline) override;
  Prefetcher* prefetcher_if_cold() override {
    prefetcher_.note_request();
    return prefetcher_.is_cold() ? &prefetcher_ : nullptr;
  }
  Status find_changed(Timestamp after, ChangedKeys& out) override;
  Result<size_t> read_versions(BytesView key, Timestamp after, Timestamp upto,
                               const TakeVersion& take) override;
  void set_gc_threshold(const KeySpan& span, Timestamp threshold) override;
  runtime::Task<Status> clear_replica(RangeId range, KeySpan span) override;
  runtime::Task<Result<std::unique_ptr<SnapshotReader>>> make_snapshot(RangeId range,
                                                                       KeySpan span) override;
  runtime::Task<Result<std::unique_ptr<SnapshotWriter>>> receive_snapshot() override;
  std::unique_ptr<SnapshotWriter> receive_in_place(RangeId range, KeySpan span) override;
  std::vector<RangeId> reservations(const KeySpan& span) const override;
  runtime::Task<Result<Verified>> verify(RangeId range, KeySpan span, Bytes from,
                                         uint64_t bytes_max) override;
  Bytes damaged_key() const override { return damaged_key_; }
  std::vector<Bytes> take_damaged() override { return std::exchange(damaged_, {}); }
  SpanStats span_stats(const KeySpan& span) override;
  Bytes middle_key(const KeySpan& span) override;
  std::vector<Bytes> cut_keys(const KeySpan& span, uint64_t rows, size_t count) override;
  Space space() const override;
  Status health() const override;
  runtime::Task<Status> checkpoint_now() override;

 private:
  class Outgoing;
  class Receiver;

  // store.cc
  runtime::Task<Status> check_format(bool fresh);
  runtime::Task<Status> finish_clears(std::vector<std::pair<RangeId, KeySpan>> clears);
  runtime::Task<Status> empty_spool();

  void renew_readers();  // after a write to the checkpoint
  void forget_dead_spans();
  Status apply_operations(BytesView operations, bool* is_bulk = nullptr);
  Status join_pieces(BytesView last);
  size_t stalling_bytes() const { return active_->bytes() - large_growth_; }
  Status publish_run(BytesView key, Timestamp ts);

  // engine_scans.cc
  runtime::Task<void> run_detached(ViewSources sources, RowIteratorOptions options,
                                   DetachedWork work, std::shared_ptr<runtime::Event> done);

  // engine_schedule.cc
  void start_checkpoint();
  runtime::Task<void> checkpoint_loop();
  runtime::Task<void> age_loop();
  bool may_be_late() const { return options_.large_memtable_bytes > options_.memtable_bytes; }
  bool is_late() const { return late_.bytes > options_.memtable_bytes; }
  void size_memtables();
  size_t memtable_limit() const;
  size_t frozen_bytes() const { return frozen_ ? frozen_->bytes() : 0; }
  bool may_rest() const;
  runtime::Task<Status> checkpoint_late();
  runtime::Task<void> checkpoint_replayed();
  LogOptions::Extra extra_log() const;
  double memtable_fill() const;  // of the active one; 1 is full
  bool memtable_full() const;
  bool is_overfull(double share) const;
  bool is_ahead_of_pace() const;
  runtime::Task<void> release_slowed();

  // engine_checkpoint.cc
  void freeze();
  runtime::Task<Result<size_t>> write_frozen();
  runtime::Task<void> sweep(size_t entries);
  runtime::Task<void> prefetch_sweep(size_t entries);
  runtime::Task<Status> flush();      // with the turn
  runtime::Task<Status> flush_all();  // the same, of both memtables
  runtime::Task<void> return_space();
  runtime::Task<Result<size_t>> write_part(std::shared_ptr<CheckpointInput> input);
  runtime::Task<Status> wait_for_log(std::shared_ptr<const Memtable> memtable);
  bool log_covers(const Memtable& memtable) const;
  // One transaction besides the checkpoints', with the log's facts in it. `edit` may change them.
  runtime::Task<Status> write_extra(std::function<Status(CheckpointWriter&, BucketEditor&)> fill,
                                    std::map<RangeId, LogIndex> applied,
                                    std::map<RangeId, LogGroupMeta> metas);
  Status note_failure(Status why);

  // engine_snapshot.cc
  runtime::Task<Status> mark_for_clearing(RangeId range, KeySpan span);
  runtime::Task<Status> clear_span(RangeId range, KeySpan span, bool keep_mark = false);
  runtime::Task<void> remove_spool_file(std::string path);

  // engine_receive.cc
  runtime::Task<Status> drop_staged(Bytes prefix);

  runtime::Env& env_;
  const EngineOptions options_;
  EngineCounters counters_{env_.metrics};
  std::unique_ptr<CheckpointStore> checkpoint_;
  std::unique_ptr<DurableLog> log_;
  Status failed_;
  Bytes damaged_key_;
  std::vector<Bytes> damaged_;

  std::shared_ptr<Memtable> active_;
  std::shared_ptr<const Memtable> frozen_;
  std::shared_ptr<CheckpointReader> reader_;  // of the latest checkpoint; shared by views
  // Of the three above; dropped where one of them is replaced, since it holds on to them.
  struct ViewOfCore {
    std::shared_ptr<CheckpointReader> reader;  // a reader serves one thread at a time
    std::unique_ptr<View> view;
  };
  std::vector<ViewOfCore> now_;  // by runtime::CoreId
  size_t largest_growth_ = 0;    // of the memtable, by one entry
  // What the largest row of the active memtable took, if it is large. It stalls nobody.
  size_t large_growth_ = 0;
  WriteSizes write_sizes_;  // of the active memtable
  uint64_t sequence_ = 0;
  DeadSpans dead_{options_.dead_span_rows};
  IndexedMap<RangeId, LogIndex> applied_;
  std::map<RangeId, LogIndex> checkpointed_;
  GcThresholds thresholds_;
  // While a part of a checkpoint reads thresholds_: what is to be raised after it.
  std::optional<std::vector<std::pair<KeySpan, Timestamp>>> raises_;
  Buckets buckets_;                      // changed between writes
  std::map<RangeId, KeySpan> reserved_;  // for snapshots in place

  runtime::Semaphore turn_;  // one write to the checkpoint at a time
  bool checkpointing_ = false;
  runtime::WaitList room_;
  runtime::Instant stall_counted_;  // up to here
  struct Late {
    size_t bytes = 0;      // that a memtable may have, by the room on the disk
    bool hurried = false;  // the log has asked for a checkpoint
    runtime::Instant frozen_at;
    uint64_t frozen_from = 0, active_from = 0;  // the log's positions when the two began
    uint64_t recovered_log = 0;                 // bytes, until what was replayed is written
  } late_;
  size_t unswept_ = 0;  // history entries that the last checkpoint wrote
  WritePace pace_;
  runtime::WaitList slowed_{*env_.executor};
  bool pacing_ = false;  // release_slowed() runs
  uint32_t next_spool_ = 1;
  uint32_t next_receiver_ = 1;
  mutable runtime::Instant space_seen_;
  mutable Space space_ = Space::kPlenty;
  mutable bool space_known_ = false;
  Prefetcher prefetcher_{env_, options_, *checkpoint_, counters_.prefetches};
  size_t detached_ = 0;  // reads on helper threads
  // Of those who wait for such a thread. They own their events, since they may outlive the engine.
  std::deque<std::weak_ptr<runtime::Event>> detach_queue_;
  runtime::TaskScope scope_;  // last: its tasks use all of the above
};

// Gives a turn back on every path.
class Turn {
 public:
  explicit Turn(runtime::Semaphore& s) : semaphore_(s) {}
  Turn(const Turn&) = delete;
  ~Turn() { semaphore_.release(1); }

 private:
  runtime::Semaphore& semaphore_;
};

}  // namespace quorate::storage
