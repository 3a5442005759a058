// Holes in LMDB's file (safety: punch-unreachable). What could go wrong: a page that somebody still
// reaches turns into zeros, the space stays taken, or it counts twice as free.
#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "runtime/sim/sim_env.h"
#include "storage/lmdb/lmdb_env.h"
#include "storage/recent_use.h"
#include "storage/testing/host_disk.h"

namespace quorate::storage {
namespace {

class HolesTest : public ::testing::Test {
 protected:
  static constexpr int kRows = 16'000;  // about 22 MB
  static constexpr uint64_t kKept = 1u << 20;

  void SetUp() override {
    std::string name = std::filesystem::temp_directory_path() / "quorate-holes-XXXXXX";
    root_ = ::mkdtemp(name.data());
    const int fd = ::open((root_ + "/probe").c_str(), O_CREAT | O_RDWR, 0600);
    const bool has_holes = ::fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 1) == 0;
    ::close(fd);
    if (!has_holes) GTEST_SKIP() << "the file system has no holes";
    world_.machine("n1").disk().set_capacity(uint64_t{1} << 32);
    host_.emplace(*env_.env().disk, root_);
    env_.env().disk = &*host_;
    open();
    fill("a");
    fill("b");
    fill("c");
  }
  void TearDown() override {
    store_.reset();
    std::filesystem::remove_all(root_);
  }
  void open(uint64_t kept = kKept) {
    store_.reset();
    LmdbOptions options;
    options.map_bytes = uint64_t{1} << 36;
    options.free_bytes_kept = kept;
    store_ = std::move(*env_.run(open_lmdb(env_.env(), "lmdb", options)));
  }
  static Bytes value(int n) { return fmt::format("{:x>900}", n); }
  void write(std::function<Status(CheckpointWriter&)> fill) {
    ASSERT_TRUE(env_.run(store_->write(std::move(fill))).ok());
  }
  void fill(const Bytes& table) {
    write([&](CheckpointWriter& w) {
      for (int n = 0; n < kRows; ++n)
        RETURN_IF_ERROR(w.put(fmt::format("{}{:06}", table, n), value(n)));
      return Status();
    });
  }
  void drop(const Bytes& table) {
    write([&](CheckpointWriter& w) { return w.remove_span(table, prefix_successor(table)); });
  }
  void write_a_little(int times) {
    while (times-- > 0) write([](CheckpointWriter& w) { return w.put("z", "z"); });
  }
  static int whole_rows(CheckpointReader& reader, const Bytes& table) {
    int whole = 0;
    for (int n = 0; n < kRows; ++n)
      whole += reader.get(fmt::format("{}{:06}", table, n)) == value(n);
    return whole;
  }
  uint64_t on_disk() const {
    struct stat st{};
    EXPECT_EQ(::stat((root_ + "/lmdb/data.mdb").c_str(), &st), 0);
    return static_cast<uint64_t>(st.st_blocks) * S_BLKSIZE;
  }

  runtime::SimWorld world_{1};
  runtime::SimNodeEnv env_{world_, "n1"};
  std::optional<HostDisk> host_;
  std::string root_;
  std::unique_ptr<CheckpointStore> store_;
};

TEST_F(HolesTest, free_pages_stay_while_the_store_is_written_and_go_when_it_is_idle) {
  open(*LmdbOptions().free_bytes_kept);
  const uint64_t full = on_disk();
  drop("b");
  write_a_little(3);
  EXPECT_GE(on_disk(), full);
  EXPECT_FALSE(store_->has_space_to_return());
  world_.run_for(2 * RecentUse::kPeriod);
  EXPECT_TRUE(store_->has_space_to_return());
  write_a_little(1);
  EXPECT_LT(on_disk(), full * 2 / 3 + 6 * kKept);
}

TEST_F(HolesTest, dropped_rows_give_their_space_back_and_holes_are_filled_again) {
  const uint64_t full = on_disk(), free_before = store_->free_bytes();
  drop("b");
  EXPECT_GE(on_disk(), full) << "the older meta page still reaches them";
  EXPECT_TRUE(store_->has_space_to_return());
  write_a_little(2);
  EXPECT_FALSE(store_->has_space_to_return());
  EXPECT_LT(on_disk(), full * 2 / 3 + 2 * kKept);
  // The simulated device does not gain by a hole.
  EXPECT_LT(store_->free_bytes(), free_before + 2 * kKept);
  open();
  fill("d");
  EXPECT_LT(std::filesystem::file_size(root_ + "/lmdb/data.mdb"), full + 2 * kKept);
  for (const Bytes table : {"a", "c", "d"}) EXPECT_EQ(whole_rows(*store_->read(), table), kRows);
}

TEST_F(HolesTest, a_reader_keeps_its_pages) {
  const uint64_t full = on_disk();
  std::unique_ptr<CheckpointReader> reader = store_->read();
  drop("b");
  write_a_little(5);
  ASSERT_GE(on_disk(), full);
  EXPECT_EQ(whole_rows(*reader, "b"), kRows);
  reader.reset();
  write_a_little(1);
  EXPECT_LT(on_disk(), full * 2 / 3 + 2 * kKept);
}

}  // namespace
}  // namespace quorate::storage
