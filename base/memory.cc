#include "base/memory.h"

#include "base/memory_claim.h"

namespace quorate {
namespace {

// About half of the reserve. Only the entries and messages of the largest rows are larger.
constexpr size_t kFromReserveBytesMax = 33u << 20;

constinit MemoryReserve* memory_reserve = nullptr;
constinit std::atomic<uint64_t> pieces_given_up{0};
constinit std::atomic<bool> reserve_is_short{false};

const Status kNoMemory = resource_exhausted("out of memory", sqlstate::kOutOfMemory)
                             .with_detail("The node could not allocate memory.");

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

void AllocationLimit::take(size_t bytes) {
  size_t& room = running_stack().allocation_room;
  if (room != SIZE_MAX) room -= std::min(room, bytes);
}

void AllocationLimit::give_back(size_t bytes) {
  size_t& room = running_stack().allocation_room;
  if (room != SIZE_MAX) room += bytes;
}

void set_memory_reserve(MemoryReserve* reserve) { memory_reserve = reserve; }
uint64_t reserve_uses() { return pieces_given_up.load(std::memory_order_relaxed); }

}  // namespace quorate
