// Sequences as one session uses them: nextval(), setval(), and what currval() remembers.
//
// nextval() and setval() lock their sequence in ROW EXCLUSIVE mode until the transaction ends, and
// then use its newest definition (safety: sequence-locked).
#pragma once

#include <map>
#include <optional>

#include "sql/catalog/locks/modes.h"
#include "sql/services/ordered_sequences.h"
#include "sql/services/sequences.h"
#include "values/types/type.h"

namespace quorate::sql {

class SessionContext;

class SessionSequences {
 public:
  struct Values {
    std::map<Oid, int64_t> current;  // by nextval or setval of this session
    std::optional<std::pair<Oid, int64_t>> last;
  };
  SessionSequences(SequenceCache& node, SessionContext& session, Values& values)
      : node_(node), s_(session), values_(values) {}
  SessionSequences(const SessionSequences&) = delete;

  // These may wait as functions do (SessionContext::await()). next_value() checks no privilege.
  Result<int64_t> next_value(Oid sequence);
  Result<int64_t> setval(Oid sequence, int64_t value, bool is_called);
  Result<int64_t> currval(Oid sequence) const;
  Result<int64_t> lastval() const;

  Result<SequencePtr> sequence(Oid oid) const;
  runtime::Task<Result<SequenceState>> sequence_state(SequencePtr s);
  // The values that this node has reserved and not used. A failure leaves a gap.
  runtime::Task<void> give_back(SequencePtr s);
  // Before ALTER SEQUENCE: gives unused values back, and tells the last one.
  runtime::Task<Result<int64_t>> settle_sequence(SequencePtr s);
  // These forget currval() and lastval().
  void forget(Oid sequence);
  void discard() { values_ = {}; }
  Values& values() { return values_; }
  // For statements that may be given up and run elsewhere, where they should get the same values. Those
  // that another session has drawn past become a gap.
  void remember_drawn() { drawn_.emplace(); }
  void give_back_drawn();

 private:
  // One that the open transaction has made or restarted is used inside it. Null: any other.
  SequenceState* own_sequence(Oid oid) const;
  Status check_writable(const SequenceDescriptor& s, std::string_view function) const;
  void note(Oid sequence, int64_t value);
  void note_block(Oid sequence, const OrderedSequences::Drawn& drawn);
  void note_drawn(const SequenceDescriptor& s, int64_t value);
  const TableUsesPtr& lock_of(Oid sequence);
  Result<SequencePtr> newest_definition(SequencePtr s) const;
  runtime::Task<Result<SequencePtr>> lock(SequencePtr s);
  // Nothing: call take().
  Result<std::optional<int64_t>> try_take(const SequencePtr& seen);
  runtime::Task<Result<int64_t>> take(SequencePtr seen);
  runtime::Task<Status> set(SequencePtr s, int64_t value, bool is_called);

  SequenceCache& node_;
  SessionContext& s_;
  Values& values_;
  std::map<Oid, TableUsesPtr> locks_;  // kept so that a call allocates nothing for its lock
  std::optional<std::map<Oid, OrderedSequences::Drawn>>
      drawn_;  // the last consecutive ones of each
};

}  // namespace quorate::sql
