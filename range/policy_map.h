// The policy of every key. Immutable, so any thread may read it.
#pragma once

#include <memory>
#include <set>

#include "base/span.h"
#include "range/policy.h"

namespace quorate::range {

class PolicyMap {
 public:
  struct Entry {
    KeySpan span;  // of users' tables, with an end
    Policy policy;
  };

  PolicyMap() = default;
  // The spans are equal or apart. Of equal ones the safest counts.
  //
  // Other keys are where new tables begin, so they never have one replica. They follow their two
  // neighbors if those agree, which saves a range, and else `rest`. The system's keys get the most
  // replicas and the widest survival of all.
  PolicyMap(std::vector<Entry> entries, Policy rest);
  PolicyMap(const PolicyMap&) = delete;

  // Whether all keys have the default policy.
  bool is_plain() const { return pieces_.size() == 1 && pieces_[0].policy == nullptr; }
  // Null: the default. Equal policies have one address.
  const Policy* at(BytesView key) const;
  const Policy* of_system() const { return pieces_[0].policy; }
  // The middle one of the keys inside the span at which the policy changes. Empty: there is none.
  BytesView border_in(const KeySpan& span) const;

 private:
  struct Piece {
    Bytes start;
    const Policy* policy = nullptr;
  };
  void append(Bytes start, const Policy& policy);
  std::vector<Piece>::const_iterator first_after(BytesView key) const;

  std::set<Policy> policies_;
  std::vector<Piece> pieces_ = std::vector<Piece>(1);  // neighbors differ
};
// Null: the policies are not known.
using PolicyMapPtr = std::shared_ptr<const PolicyMap>;
PolicyMapPtr plain_policies();

// How many voters a range that has `voters` needs, for all who only repair (safety: policy-kept).
// Where there may be a policy, that is never fewer than it has.
size_t voters_kept(const PolicyMap* policies, const KeySpan& span, size_t voters, size_t usual);

}  // namespace quorate::range
