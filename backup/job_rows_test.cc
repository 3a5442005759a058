// What the backup and check jobs store in the cluster, and how a job goes on from it.
#include "backup/backup_job.h"
#include "backup/check_job.h"
#include "backup/destination.h"
#include "backup/image_writer.h"
#include "base/testing/golden.h"

namespace quorate::backup {
namespace {

TEST(BackupJobRows, are_frozen) {
  EXPECT_EQ(to_hex(destination_key("u")), "1000000020000175");
  EXPECT_EQ(to_hex(recovery_point_key()), "10000000200002");
  EXPECT_EQ(to_hex(wanted_moment_key()), "10000000200003");
  const FolderKey key{"n", "p", "o", "s"};
  const ObjectRef object{"d", 1, "a", "b", 2, 3, "h", {4, 5, 6}};
  const std::string key_hex = "016e0170016f0173", object_hex = "0164010161016202030168040506";
  const Timestamp early(7), late(8);
  const std::string early_hex = "0700000000000000", late_hex = "0800000000000000";
  const LayerKind kind = LayerKind::kIncremental;
  const Layer layer{"l", kind, late, early, 4, object};
  const std::string layer_hex = "016c01" + late_hex + early_hex + "04" + object_hex;

  expect_golden(
      Destination{
          1, "u", key, true, 2, "m", "l", early, {{kind, early, late, 3, 4}}, {layer, late, true}},
      "010175" + key_hex + "0102016d016c" + early_hex + "0101" + early_hex + late_hex + "0304" +
          layer_hex + late_hex + "01");
  expect_golden(BackupPlan{1, "u", key, layer, early, 9, 10, 11, {"w"}},
                "010175" + key_hex + layer_hex + early_hex + "090a0b010177");
  expect_golden(ImagePiece{1, {"a", "c"}, {object}}, "010161016301" + object_hex);
  expect_golden(CheckPlan{1, "u", key}, "010175" + key_hex);
  expect_golden(CheckFindings{1, {true, early, "l", "k", 2}, 3, 4, 5, {"w"}},
                "0101" + early_hex + "016c016b02030405010177");
}

TEST(BackupJobRows, pieces_leave_the_gaps_between_them) {
  using Spans = std::deque<KeySpan>;
  const KeySpan all{"b", "y"};
  EXPECT_EQ(spans_to_scan(all, {}, {"a", "b", "y", "z"}), Spans(1, all));
  EXPECT_EQ(spans_to_scan(all, {{.span = all}}, {"m"}), Spans());
  const std::vector<ImagePiece> done = {{1, {"b", "d"}}, {1, {"d", "f"}}, {1, {"m", "p"}}};
  EXPECT_EQ(spans_to_scan(all, done, {"c", "h", "h", "m", "n", "r"}),
            (Spans{{"f", "h"}, {"h", "m"}, {"p", "r"}, {"r", "y"}}));
}

}  // namespace
}  // namespace quorate::backup
