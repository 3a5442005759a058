// A node's access to sequences. Those with CACHE 1 draw their values through OrderedSequences. For
// the others each node takes blocks of its own from the sequence's row (sql/services/sequence_row.h).
//
// Such a block has the sequence's CACHE values, or up to kBlockMax if the node uses them quickly. A
// node that stops leaves a gap.
//
// setval() and RESTART begin a new epoch (SequenceHolders). A node reads the epoch again before it
// uses a block that it last confirmed kBlockTrust ago, or under an older catalog. So setval() waits
// that long where another node may hold a block, and a schema change need not wait.
#pragma once

#include <map>
#include <optional>

#include "base/shared.h"
#include "sql/services/sequence_row.h"

namespace quorate::sql {

class OrderedSequences;

class SequenceCache {
 public:
  static constexpr int64_t kBlockMax = 256;
  static constexpr runtime::Duration kBlockTrust = std::chrono::milliseconds(250);

  // `first`: that of another reactor of the node, whose blocks this one uses too.
  SequenceCache(txn::Client& client, NodeId node, SequenceCache* first = nullptr);
  SequenceCache(const SequenceCache&) = delete;

  // Whether the sequence draws from ordered(). If not, it draws with next() and take().
  static bool is_ordered(const SequenceDescriptor& sequence) { return sequence.cache == 1; }
  OrderedSequences& ordered() { return *ordered_; }

  // The next reserved value; nullopt: call take().
  std::optional<int64_t> next(const SequenceDescriptor& sequence, uint64_t catalog_version);
  // 2200H where the sequence has come to its end. kNotFound: it has no row (its transaction has
  // not committed).
  runtime::Task<Result<int64_t>> take(SequencePtr sequence, uint64_t catalog_version,
                                      runtime::CancelToken cancel);
  runtime::Task<Status> set(SequencePtr sequence, int64_t value, bool is_called,
                            runtime::CancelToken cancel);
  // The sequence as a table shows it: no node has handed out a later value.
  // If it was set or restarted after `as_of`, as it was then: it must not be behind that time's rows.
  runtime::Task<Result<SequenceState>> state(SequencePtr sequence, std::optional<Timestamp> as_of,
                                             runtime::CancelToken cancel);
  // Drops this node's block, or the newest block of an ordered sequence. The latter leaves no gap.
  runtime::Task<Status> give_back(SequencePtr sequence, runtime::CancelToken cancel);

 private:
  struct Block {
    int64_t next = 0;
    int64_t left = 0;    // values
    int64_t length = 0;  // of the last block, without what was dropped
    runtime::Instant taken;
    uint64_t number = 0;  // of Blocks::taken
    int64_t increment = 0;
    Timestamp epoch;
    runtime::Instant confirmed;    // the epoch still held after this
    uint64_t catalog_version = 0;  // and after this was published

    bool usable(const SequenceDescriptor& s) const {
      return left > 0 && increment == s.increment && next >= s.min && next <= s.max;
    }
    int64_t pop() { return --left > 0 ? std::exchange(next, next + increment) : next; }
  };
  struct Blocks {
    std::map<Oid, Block> of;
    uint64_t forgotten = 0;  // how often blocks were
    uint64_t taken = 0;
  };
  // The next value of the present block, if its epoch still holds.
  runtime::Task<Result<std::optional<int64_t>>> confirm(SequencePtr sequence,
                                                        uint64_t catalog_version,
                                                        runtime::CancelToken cancel);
  runtime::Task<Status> set_once(SequencePtr sequence, int64_t value, bool is_called,
                                 bool* contested, runtime::CancelToken cancel);
  runtime::Task<Status> take_once(SequencePtr sequence, int64_t wanted, Block* out,
                                  runtime::CancelToken cancel);

  txn::Client& client_;
  const NodeId node_;
  const std::shared_ptr<Guarded<Blocks>> blocks_;
  const std::shared_ptr<OrderedSequences> ordered_;
};

}  // namespace quorate::sql
