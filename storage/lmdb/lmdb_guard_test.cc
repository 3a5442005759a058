// A page of LMDB's map that can't be read: the process says what is damaged and ends in a defined
// way, and the next one is told. What could go wrong: it ends without a word, or is found as new.
#include "storage/lmdb/lmdb_guard.h"

#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include "runtime/sim/sim_env.h"
#include "storage/damage.h"
#include "storage/lmdb/lmdb_env.h"
#include "storage/testing/host_disk.h"

namespace quorate::storage {
namespace {

namespace fs = std::filesystem;

class LmdbGuardTest : public ::testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/quorate-guard-XXXXXX";
    root_ = ::mkdtemp(name);
    host_ = std::make_unique<HostDisk>(*env_.env().disk, root_);
    env_.env().disk = host_.get();
    ASSERT_TRUE(open().ok());
    ASSERT_TRUE(env_.run(store_->write([](CheckpointWriter& w) {
                      for (char c = 'a'; c <= 'z'; ++c)
                        RETURN_IF_ERROR(w.put(Bytes(1, c), Bytes(100'000, c)));
                      return Status();
                    }))
                    .ok());
  }
  void TearDown() override {
    store_.reset();
    fs::remove_all(root_);
  }
  Status open() {
    LmdbOptions options;
    options.map_bytes = 64u << 20;
    options.damage_file = kDamageFile;
    auto opened = env_.run(open_lmdb(env_.env(), "lmdb", options));
    if (opened.ok()) store_ = std::move(*opened);
    return opened.status();
  }
  fs::path data() const { return fs::path(root_) / "lmdb/data.mdb"; }
  std::string written_down() const {
    std::ifstream in(fs::path(root_) / kDamageFile);
    std::string text(std::istreambuf_iterator<char>(in), {});
    return text.substr(0, text.find_last_not_of('\n') + 1);
  }
  void read_all() {
    auto reader = store_->read();
    auto cursor = reader->cursor();
    size_t sum = 0;
    for (bool more = cursor->seek(""); more; more = cursor->next())
      for (char c : cursor->value()) sum += static_cast<unsigned char>(c);
    EXPECT_GT(sum, 0u);
  }

  runtime::SimWorld world_{1};
  runtime::SimNodeEnv env_{world_, "n1"};
  std::string root_;
  std::unique_ptr<HostDisk> host_;
  std::unique_ptr<CheckpointStore> store_;
};

TEST_F(LmdbGuardTest, a_file_cut_short_ends_the_process_with_a_word_and_is_written_down) {
  read_all();
  EXPECT_EQ(written_down(), "");
  store_.reset();
  EXPECT_EXIT(
      {
        (void)open();
        fs::resize_file(data(), 32'768);
        read_all();
      },
      ::testing::ExitedWithCode(LmdbGuard::kExitCode),
      "quorate: \"/tmp/quorate-guard-.*/lmdb/data.mdb\" can't be read at byte [0-9]+: bad "
      "sector or truncated file. The store is damaged. The node is stopping .exit code 74.");
  EXPECT_TRUE(written_down().ends_with("lmdb/data.mdb\" can't be read at byte " +
                                       written_down().substr(written_down().find_last_of(' ') + 1)))
      << written_down();
  EXPECT_GE(std::stoul(written_down().substr(written_down().find_last_of(' '))), 32'768u);
}

TEST_F(LmdbGuardTest, a_lost_table_of_readers_costs_no_data) {
  store_.reset();
  EXPECT_EXIT(
      {
        (void)open();
        fs::resize_file(fs::path(root_) / "lmdb/lock.mdb", 0);
        read_all();
      },
      ::testing::ExitedWithCode(LmdbGuard::kExitCode),
      "lock.mdb\" can't be used .*no data is lost");
  EXPECT_EQ(written_down(), "");
  ASSERT_TRUE(open().ok());
  read_all();
}

TEST_F(LmdbGuardTest, what_lmdb_finds_damaged_is_written_down_too) {
  store_.reset();
  {
    std::fstream file(data(), std::ios::in | std::ios::out | std::ios::binary);
    file.write(std::string(8192, 'x').data(), 8192);
  }
  EXPECT_EQ(open().code(), StatusCode::kCorruption);
  EXPECT_NE(written_down(), "");
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // they have their own handlers
TEST_F(LmdbGuardTest, other_bus_errors_end_the_process_as_ever) {
  EXPECT_EXIT(::raise(SIGBUS), ::testing::KilledBySignal(SIGBUS), "");
  EXPECT_EQ(written_down(), "");
}
#endif

}  // namespace
}  // namespace quorate::storage
