#include "sql/exec/spill/memory_budget.h"

#include <fmt/format.h>

#include "base/memory.h"

namespace quorate::sql {

MemoryBudget::MemoryBudget(uint64_t bytes, Metrics* metrics) : bytes_(bytes) {
  if (metrics == nullptr) return;
  shown_ = &metrics->counter("quorate_sql_memory_bytes",
                             "Bytes that statements use for sorts, hash tables and results");
  metrics->counter("quorate_sql_memory_limit_bytes", "Memory limit in bytes for all statements")
      .set(bytes);
}

size_t MemoryBudget::value_limit(size_t own) const {
  const size_t most =
      std::clamp<size_t>(bytes_, 4 * kAlwaysFittingRowBytes, limits::kStatementBytesMax);
  return own == 0 ? most : std::clamp(own, limits::kBatchBytesMax, most);
}

// Takes whole steps: at least what is used, at most one step more.
void StatementMemory::settle() {
  const size_t wanted =
      (used_ + limits::kMemoryStep - 1) / limits::kMemoryStep * limits::kMemoryStep;
  if (budget_ != nullptr && wanted > taken_) budget_->take(wanted - taken_);
  if (budget_ != nullptr && wanted < taken_) budget_->give_back(taken_ - wanted);
  const uint64_t uses = reserve_uses();
  const bool reserve_used = std::exchange(reserve_uses_, uses) != uses;
  starved_ = wanted > taken_ && taken_ >= limits::kShareLeast && (starved_ || reserve_used);
  taken_ = wanted;
}

Status StatementMemory::refusal() const {
  if (starved_) return out_of_memory();
  Status refused(StatusCode::kResourceExhausted, sqlstate::kOutOfMemory, "out of memory");
  if (used_ > limit_) {
    return std::move(refused).with_detail(fmt::format(
        "The statement needs more than {} MB for sorting, hashing and results.", limit_ >> 20));
  }
  return std::move(refused)
      .with_detail(fmt::format("Statements on this node have used all {} MB of shared SQL memory.",
                               budget_->bytes() >> 20))
      .with_hint("Retry under lower load, or start the node with a larger --sql-memory.");
}

}  // namespace quorate::sql
