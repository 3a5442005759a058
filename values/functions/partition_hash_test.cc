#include "values/functions/partition_hash.h"

#include <gtest/gtest.h>

namespace quorate::sql {
namespace {

// Rows on disk lie in the partition that this hash chose.
TEST(PartitionHash, is_frozen) {
  const uint64_t number = add_partition_hash(0, oid::kInt4, Datum::of_int(7));
  EXPECT_EQ(number, 7014080962610971927u);
  EXPECT_EQ(add_partition_hash(0, oid::kText, Datum::of_bytes("more than twelve bytes")),
            9218675253624900499u);
  EXPECT_EQ(add_partition_hash(number, oid::kInt8, Datum::of_int(-5'000'000'000)),
            3505778209206236482u);
  EXPECT_EQ(add_partition_hash(number, oid::kText, Datum::null()), number);
}

}  // namespace
}  // namespace quorate::sql
