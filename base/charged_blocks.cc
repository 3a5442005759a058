#include "base/charged_blocks.h"

#include <cstdlib>

#include "base/memory.h"
#include "base/memory_budget.h"
#include "base/shared.h"
#include "base/work_meter.h"

namespace quorate {
namespace {

struct BlockRecord {
  const void* block;
  size_t weight;
  MemoryBudget* budget;
  MemoryAccount* account;
  BlockRecord* next;
};

// A hash table with chains. Its records come from malloc, because operator new calls this file.
constexpr size_t kBlockBucketBits = 16, kBlockLocks = 64;
constinit std::atomic<BlockRecord*> block_buckets[size_t{1} << kBlockBucketBits] = {};
constinit Mutex block_locks[kBlockLocks];

size_t bucket_of(const void* block) {
  const uint64_t page = reinterpret_cast<uintptr_t>(block) / kChargedAlignment;
  return page * 0x9e3779b97f4a7c15 >> (64 - kBlockBucketBits);
}

void insert_record(BlockRecord* record) {
  const size_t bucket = bucket_of(record->block);
  const MutexLock lock(&block_locks[bucket % kBlockLocks]);
  record->next = block_buckets[bucket].load(std::memory_order_relaxed);
  block_buckets[bucket].store(record, std::memory_order_relaxed);
}

BlockRecord* extract_record(const void* block) {
  if (block == nullptr || reinterpret_cast<uintptr_t>(block) % kChargedAlignment != 0)
    return nullptr;
  const size_t bucket = bucket_of(block);
  // The owner of a block has seen the insertion of its record.
  if (block_buckets[bucket].load(std::memory_order_relaxed) == nullptr) return nullptr;
  const MutexLock lock(&block_locks[bucket % kBlockLocks]);
  BlockRecord* before = nullptr;
  BlockRecord* record = block_buckets[bucket].load(std::memory_order_relaxed);
  while (record != nullptr && record->block != block) before = std::exchange(record, record->next);
  if (record == nullptr) return nullptr;
  if (before != nullptr)
    before->next = record->next;
  else
    block_buckets[bucket].store(record->next, std::memory_order_relaxed);
  return record;
}

}  // namespace

void* ChargedBlocks::allocate(size_t bytes, size_t weight, MemoryBudget& budget,
                              MemoryAccount* account) {
  void* const record = std::malloc(sizeof(BlockRecord));
  void* block = nullptr;
  if (record == nullptr || ::posix_memalign(&block, kChargedAlignment, bytes) != 0) {
    std::free(record);
    return nullptr;
  }
  insert_record(new (record) BlockRecord{block, weight, &budget, account, nullptr});
  budget.recorded_.fetch_add(weight, std::memory_order_relaxed);
  if (account != nullptr) account->charge(weight);
  return block;
}

void ChargedBlocks::forget(const void* block) {
  BlockRecord* const record = extract_record(block);
  if (record == nullptr) return;
  record->budget->recorded_.fetch_sub(record->weight, std::memory_order_relaxed);
  if (record->account != nullptr) record->account->credit(record->weight);
  std::free(record);
}

void ChargedBlocks::adopt(const void* block, MemoryAccount* account) {
  BlockRecord* const record = account != nullptr ? extract_record(block) : nullptr;
  if (record == nullptr) return;
  if (record->account != account) {
    if (record->account != nullptr) record->account->credit(record->weight);
    record->account = account;
    account->charge(record->weight);
    work_internal::left = -1;  // the next count_work() checks the account
  }
  insert_record(record);
}

void memory_internal::forget_block(const void* block) { ChargedBlocks::forget(block); }

}  // namespace quorate
