#include "raft/core/log_view.h"

#include <gtest/gtest.h>

#include "raft/testing/memory_disk.h"

namespace quorate::raft {
namespace {

TEST(LogView, snapshot_counts_as_applied_though_a_newer_one_came_during_its_write) {
  const testing::MemoryDisk disk({LogIndex(1), Term(1), {}});
  LogView log(&disk, LogIndex(1), LogIndex(1));
  std::vector<Entry> entries;
  std::optional<SnapshotMeta> written;
  log.restore({LogIndex(5), Term(1), {}});
  log.start_write(1, entries, written);
  log.restore({LogIndex(9), Term(1), {}});
  log.on_persisted(1);
  ASSERT_EQ(log.applied(), LogIndex(5));
  log.on_applied(LogIndex(5));
  EXPECT_TRUE(log.pending_snapshot());
  EXPECT_FALSE(log.has_committed());

  log.start_write(2, entries, written);
  log.on_persisted(2);
  EXPECT_EQ(log.applied(), LogIndex(9));
  EXPECT_FALSE(log.pending_snapshot());
}

}  // namespace
}  // namespace quorate::raft
