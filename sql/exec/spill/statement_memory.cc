#include "sql/exec/spill/statement_memory.h"

#include <fmt/format.h>

#include "base/memory.h"

namespace quorate::sql {

size_t value_limit(uint64_t node_bytes, size_t own) {
  // However small the node's memory is, the largest rows can be read.
  constexpr size_t kValueLimitLeast = 64u << 20;
  const size_t most = std::clamp<size_t>(node_bytes, kValueLimitLeast, limits::kStatementBytesMax);
  return own == 0 ? most : std::clamp(own, limits::kBatchBytesMax, most);
}

// Takes whole steps: at least what is used, at most one step more.
void StatementMemory::settle() {
  const size_t wanted =
      (used_ + limits::kMemoryStep - 1) / limits::kMemoryStep * limits::kMemoryStep;
  const uint64_t uses = reserve_uses();
  const bool reserve_used = std::exchange(reserve_uses_, uses) != uses;
  starved_ = wanted > taken_ && taken_ >= limits::kShareLeast && (starved_ || reserve_used);
  taken_ = wanted;
}

Status StatementMemory::refusal() const {
  if (starved_) return out_of_memory();
  return resource_exhausted("out of memory", sqlstate::kOutOfMemory)
      .with_detail(fmt::format(
          "The statement needs more than {} MB for sorting, hashing and results.", limit_ >> 20))
      .with_hint("See quorate.max_statement_memory and --sql-memory.");
}

}  // namespace quorate::sql
