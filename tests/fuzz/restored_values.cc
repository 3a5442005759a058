// Arrays and records of a backup, whose OIDs a restore replaces. What could go wrong: a length or a
// depth is trusted, or renumbering there and back gives another value.
#include "backup/restore/renumbering.h"
#include "tests/fuzz/fuzz_target.h"
#include "values/types/value_encoding.h"

namespace quorate::backup {

constexpr sql::Oid kSavedTable = 20'000, kRestoredTable = 3'000'000;
constexpr sql::Oid kSavedRow = sql::row_type_of(kSavedTable), kSavedRows = kSavedRow + 1;

FUZZ_TARGET(restored_values) {
  Renumbering swap;
  swap.set(kSavedTable, kRestoredTable);
  swap.set(kRestoredTable, kSavedTable);
  for (const sql::Oid type : {kSavedRow, kSavedRows, sql::oid::kRegclass}) {
    // Long forms of numbers shrink, once.
    const Bytes once = swap.value(type, input);
    CHECK(swap.value(type, swap.value(swap(type), once)) == once);
    (void)swap.constant(type, input);
  }
}

FUZZ_SEEDS(restored_values) {
  const auto varints = [](std::initializer_list<uint64_t> numbers) {
    Bytes out;
    for (const uint64_t number : numbers) sql::put_varint(number, out);
    return out;
  };
  const Bytes table = varints({sql::zigzag(kSavedTable)});
  const Bytes record = varints({2, kSavedRows, 0, sql::oid::kRegclass, table.size() + 1}) + table;
  const Bytes array = varints({1, kSavedRow, 1, 2, record.size() + 1}) + record;
  return {record, array, to_hex(array), "{20000,NULL,name}"};
}

}  // namespace quorate::backup
