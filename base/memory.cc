#include "base/memory.h"

#include "base/charged_blocks.h"
#include "base/memory_budget.h"
#include "base/memory_claim.h"
#include "base/work_meter.h"

namespace quorate {
namespace {

// About half of the reserve. Only the entries and messages of the largest rows are larger.
constexpr size_t kFromReserveBytesMax = 33u << 20;

constinit MemoryReserve* memory_reserve = nullptr;
constinit std::atomic<uint64_t> pieces_given_up{0};
constinit std::atomic<bool> reserve_is_short{false};

const Status kNoMemory = resource_exhausted("out of memory", sqlstate::kOutOfMemory)
                             .with_detail("The node could not allocate memory.");

// A statement waits for room before it allocates a block of this size, so that it holds little
// while it waits.
constexpr size_t kAwaitedBlockBytes = kSmallWorkBytes;
// Code that does not count its work is refused small blocks after this many samples.
constexpr uint32_t kUnseenSamplesMax = 64;

// The distances between samples vary, so that no pattern of allocations can avoid them. They
// influence nothing while the budget is off.
size_t next_sample_distance() {
  thread_local constinit uint64_t state = 0;
  state = state * 6364136223846793005 + 1442695040888963407;
  return kLargeBlockBytes / 2 + (state >> 32) % (kLargeBlockBytes / 2);
}

// The bytes that a small block stands for.
size_t take_sample(size_t bytes) {
  size_t weight = 0;
  while (memory_internal::until_sample + weight <= bytes) weight += next_sample_distance();
  memory_internal::until_sample += weight - bytes;
  return weight;
}

// Small blocks are allocated in too many places that cannot expect an exception, such as
// destructors. So they only make the statement's next count_work() check the account.
void admit_block(const MemoryAccount& account, size_t bytes) {
  thread_local constinit uint32_t unseen_samples = 0;
  const bool is_large = bytes >= kLargeBlockBytes;
  unseen_samples = work_internal::left < 0 ? unseen_samples + 1 : 0;
  if (account.bytes() + bytes <= kSmallWorkBytes) return;
  const size_t room = running_stack().allocation_room;
  if (room != SIZE_MAX && (is_large || unseen_samples > kUnseenSamplesMax) &&
      std::uncaught_exceptions() == 0) {
    if (bytes >= kAwaitedBlockBytes) work_internal::await_memory(bytes);
    if (Status admitted = account.check(bytes); !admitted.ok()) {
      unseen_samples = 0;
      throw OutOfMemory(std::move(admitted));
    }
  }
  work_internal::left = -1;
}

}  // namespace

Status out_of_memory() {
  memory_internal::disturbed = true;
  return kNoMemory;
}

Status value_too_large() {
  return resource_exhausted("out of memory", sqlstate::kOutOfMemory)
      .with_detail("A value needs more memory than the statement may use.")
      .with_hint("See quorate.max_statement_memory and --sql-memory.");
}

void* memory_internal::try_to_allocate(size_t bytes) {
  void* const block = std::malloc(bytes);
  if (block != nullptr || memory_reserve == nullptr) return block;
  memory_reserve->purge();
  return std::malloc(bytes);
}

void* memory_internal::allocate_sample(size_t bytes) {
  const bool is_large = bytes >= kLargeBlockBytes;
  const size_t weight = is_large ? bytes : take_sample(bytes);
  MemoryAccount* const owner = MemoryAccount::current();
  MemoryBudget& budget = owner != nullptr ? owner->budget() : memory_budget();
  if (!budget.is_on() || (owner == nullptr && !is_large)) return allocate_uncharged(bytes);
  if (is_large) {
    const size_t room = running_stack().allocation_room;
    if (bytes > room) throw OutOfMemory(value_too_large());
    if (room != SIZE_MAX && !memory_is_to_spare()) throw OutOfMemory(out_of_memory());
  }
  if (owner != nullptr) admit_block(*owner, bytes);
  void* const block = ChargedBlocks::allocate(bytes, weight, budget, owner);
  return block != nullptr ? block : allocate_slowly(bytes);
}

void* memory_internal::allocate_slowly(size_t bytes) {
  const size_t room = running_stack().allocation_room;
  if (bytes >= kLargeBlockBytes && bytes > room) throw OutOfMemory(value_too_large());
  const bool may_fail = room != SIZE_MAX;
  if (may_fail && !memory_is_to_spare()) throw OutOfMemory(out_of_memory());
  do {
    if (void* block = try_to_allocate(bytes)) return block;
  } while (!may_fail && draw_on_claims(bytes));
  if (may_fail || bytes > kFromReserveBytesMax) throw OutOfMemory(out_of_memory());
  while (memory_reserve != nullptr && memory_reserve->give_up_piece()) {
    ++pieces_given_up;
    reserve_is_short = true;
    disturbed = true;
    if (void* block = std::malloc(bytes)) return block;
  }
  throw std::bad_alloc();
}

void memory_internal::recover() {
  disturbed = false;
  const uint64_t uses = pieces_given_up;
  if (memory_reserve != nullptr && !memory_reserve->refill())
    disturbed = true;
  else if (uses == pieces_given_up)
    reserve_is_short = false;
}

bool memory_is_to_spare() {
  recover_memory();
  return !reserve_is_short && memory_internal::refill_claims();
}

void set_memory_reserve(MemoryReserve* reserve) { memory_reserve = reserve; }
uint64_t reserve_uses() { return pieces_given_up.load(std::memory_order_relaxed); }

}  // namespace quorate
