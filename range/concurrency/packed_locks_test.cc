// A table that packs locks must answer as one that takes them one by one.
#include <gtest/gtest.h>

#include "range/concurrency/lock_table.h"
#include "runtime/random.h"
#include "runtime/sim/sim_env.h"

namespace quorate::range {
namespace {

std::set<std::tuple<Bytes, uint64_t, LockMode>> locks_held_in(const LockTable& table) {
  table.check_invariants();
  std::set<std::tuple<Bytes, uint64_t, LockMode>> out;
  for (const LockTable::Exported& lock : table.export_held())
    out.emplace(lock.key, lock.txn.id.low, lock.mode);
  EXPECT_EQ(table.list().size(), out.size());
  EXPECT_EQ(table.uses({.held_max = 1000}).size(), out.size());
  EXPECT_EQ(table.empty(), out.empty());
  return out;
}

TEST(PackedLocks, are_like_single_ones) {
  runtime::SimWorld world{1};
  runtime::SimNodeEnv env{world, "n1"};
  runtime::Random random(1);
  const auto alive = [](const TxnHeader&) { return true; };
  const auto is_odd = [](BytesView key) { return key[0] % 2 == 1; };
  LockTable packed(env.executor(), alive), single(env.executor(), alive);
  for (uint64_t step = 10; step < 5000; ++step) {
    TxnHeader who;
    who.id = {1, 1 + random.below(3)};
    who.own.upto = step;
    const auto mode = static_cast<LockMode>(1 + random.below(4));
    std::vector<Bytes> keys;
    for (uint64_t at = random.below(40); keys.size() < 5; at += 1 + random.below(3))
      keys.emplace_back(1, static_cast<char>('0' + at));
    const Bytes &first = keys.front(), &last = keys.back();
    switch (random.below(9)) {
      case 0:
        ASSERT_EQ(packed.try_lock(first, who, mode), single.try_lock(first, who, mode));
        break;
      case 1:
        ASSERT_EQ(packed.blocked(first, who.id, mode), single.blocked(first, who.id, mode));
        break;
      case 2:
        for (LockTable* table : {&packed, &single}) table->release_all(who.id, false);
        break;
      case 3:
        for (LockTable* table : {&packed, &single}) table->release_where(first, last, who, is_odd);
        break;
      case 4: {
        UndoneLocks undone;
        undone.spans.push_back({first, last});
        undone.savepoint = step - 9;
        undone.last = step;
        for (LockTable* table : {&packed, &single}) table->rollback(who.id, undone);
        break;
      }
      case 5: {
        LockTable packed_right(env.executor(), alive), single_right(env.executor(), alive);
        packed.split_off(last, packed_right);
        single.split_off(last, single_right);
        ASSERT_EQ(locks_held_in(packed_right), locks_held_in(single_right));
        break;
      }
      default:
        if (!packed.try_lock_packed(keys, who, mode)) break;
        for (const Bytes& key : keys) ASSERT_TRUE(single.try_lock(key, who, mode));
    }
    ASSERT_EQ(locks_held_in(packed), locks_held_in(single));
    ASSERT_EQ(packed.header_of(who.id) == nullptr, single.header_of(who.id) == nullptr);
    ASSERT_EQ(packed.held_by_others(first, last, who.id, is_odd).has_value(),
              single.held_by_others(first, last, who.id, is_odd).has_value());
  }
}

}  // namespace
}  // namespace quorate::range
