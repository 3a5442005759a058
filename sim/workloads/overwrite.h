// Groups of rows that are written all at once, or all deleted, by transactions that read nothing:
// whoever commits later has written the whole group later, so that every snapshot finds its rows
// equal, or none. Nothing but the rules of commitment itself keeps a write from coming twice: no
// version that it was made from, no read that must still hold. Some lock a row first that nobody
// writes: what has been read there only moves their commit.
//
// A group shows what somebody wrote who did not fail, and, while clocks keep their bound, nobody
// who had ended before another began that had ended before the look. Whatever the clocks do, a
// write is not seen below the timestamp of its commit, and a snapshot shows the last commit.
#pragma once

#include "sim/workloads/kv_workload.h"

namespace quorate::sim {

class Overwrite : public KvWorkload {
 public:
  explicit Overwrite(runtime::Random random);
  std::string_view name() const override { return "overwrite"; }
  runtime::Task<Status> setup(node::KvNode* node) override;
  runtime::Task<Result<std::string>> check(node::KvNode* node) override;
  Bytes split_key(runtime::Random& random) const override;

 protected:
  runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) override;

 private:
  enum class Fate : uint8_t { kOpen, kDone, kFailed };
  struct Write {
    bool deletes = false;
    runtime::Instant began, ended = runtime::Instant::never();  // ended: where it is known
    Fate fate = Fate::kOpen;
    Timestamp committed;                // as its commit told; zero: it has not
    Timestamp seen = Timestamp::max();  // the oldest of its versions that a look has seen
  };
  using Group = std::vector<Write>;
  // A transaction that has begun, and is to write a group.
  struct Writer {
    std::unique_ptr<txn::Transaction> txn;
    runtime::Instant began;
    uint64_t group = 0;
    bool deletes = false, locks = false;
  };
  // What a look has found beside the rows.
  struct Snapshot {
    Timestamp at = Timestamp::max();
    std::set<Timestamp> versions;
    std::optional<runtime::Instant> since;  // when the look began; nothing where it was of the past
  };
  class Committing;
  static constexpr uint64_t kTable = 130, kGates = 131, kRowsMax = 8;
  uint64_t add_group();
  uint64_t draw_committing(runtime::Random& random) const;
  Writer begin_writer(node::KvNode* node, uint64_t group, bool deletes) const;
  runtime::Task<void> write_any(node::KvNode* node, runtime::Random* random);
  runtime::Task<void> write_late(node::KvNode* node, runtime::Random* random);
  runtime::Task<void> write(node::KvNode* node, Writer* writer);
  runtime::Task<void> pass_gate(node::KvNode* node, uint64_t group);
  runtime::Task<void> look_at(node::KvNode* node, uint64_t group, txn::TxnOptions options);
  runtime::Task<Status> write_all(txn::Transaction* txn, uint64_t group, uint64_t number,
                                  bool locks);
  KeySpan span_of(uint64_t group) const;
  bool is_left_alone(uint64_t group) const { return takes_turns_ && committing_.contains(group); }
  std::string judge_once(uint64_t group, uint64_t number) const;
  std::string judge(uint64_t group, const Rows& rows, const Snapshot& snapshot);
  std::string judge_timestamps(uint64_t group, uint64_t number, const Snapshot& snapshot);

  uint64_t rows_;
  double delete_chance_, look_chance_, lock_chance_;
  uint64_t shared_groups_;  // those behind them belong to one late write each
  double late_chance_;
  // Nobody begins with a group while a commit of it is under way, and most writers pass its gate. A
  // commit that is sent again then finds room above its first copy.
  bool takes_turns_;
  std::vector<Group> groups_;
  std::multiset<uint64_t> committing_;  // groups
};

}  // namespace quorate::sim
