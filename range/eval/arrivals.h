// Which writes concern a proof of arrivals (ReadSpan::only_arrivals; safety: skip-locked).
//
// The workers of a queue prove the same span, and each writes a row in it. As ordinary reads, their
// proofs would wait for each other's commits, and push them to later timestamps. But a write that
// brings no row which passes a proof's tests cannot change its outcome. So neither the latches nor the
// timestamp cache order the two.
#pragma once

#include "base/planted.h"
#include "range/api.h"
#include "range/concurrency/latches.h"
#include "range/concurrency/recent_commits.h"

namespace quorate::range {

// `read`, if nothing but an arrival can fail its proof. Else null.
inline const ReadSpan* arrivals_of(const ReadSpan& read) {
  return read.only_arrivals && !read.mixed ? &read : nullptr;
}

// False if the write is known to leave no row that passes the tests.
bool may_arrive(const std::vector<ColumnTest>& tests, const RowWrite& write);

// For Latches::Ignores, of a write that is in flight.
bool ignores_write(const RecentCommits& recent, PlantedBugs planted, const ReadSpan& proof,
                   const Latch& latch, const TxnId& writer);

}  // namespace quorate::range
