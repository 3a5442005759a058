#include "backup/attach/source.h"

#include "backup/saved_keys.h"
#include "base/testing/golden.h"
#include "sql/catalog/attachment.h"

namespace quorate::backup {
namespace {

TEST(AttachedSource, is_frozen_and_not_saved) {
  const Bytes key = sql::attached_source_key(txn::attached_storage(TableId(5)));
  EXPECT_EQ(to_hex(key), "100000002000090000000080000005");
  for (const KeySpan& span : saved_catalog()) EXPECT_FALSE(span.contains(key));
  EXPECT_FALSE(saved_tables().contains(key));

  AttachedSource source{.moment = {"u", {"n", "p", "o", "s"}, Timestamp(7)}, .types = {"t"}};
  source.numbers.set(2, 3);
  expect_golden(source, "010175016e0170016f01730700000000000000" + to_hex(encode(source.table)) +
                            "010174" + to_hex(encode(source.numbers)));
}

}  // namespace
}  // namespace quorate::backup
