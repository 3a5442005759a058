// Files on file systems that differ in what they can do, each in a file of its own under a loop
// device where this machine may mount one. What could go wrong: the log can't be made where
// O_DIRECT works and fallocate() does not, or a full disk keeps the beginnings of files.
#include "runtime/real/posix_disk.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>

#include "runtime/real/real_env.h"

namespace quorate::runtime {
namespace {

namespace fs = std::filesystem;

struct Mount {
  const char* name;
  const char* make;  // with the image's name behind it; null: tmpfs
};

class PosixDiskTest : public ::testing::TestWithParam<Mount> {
 protected:
  void SetUp() override {
    std::string path = (fs::temp_directory_path() / "quorate_mount_XXXXXX").string();
    ASSERT_NE(::mkdtemp(path.data()), nullptr);
    root_ = path;
    fs::create_directory(root_ / "m");
    const std::string image = (root_ / "image").string(), at = (root_ / "m").string();
    std::string commands = "mount -t tmpfs -o size=24m quorate " + at;
    if (GetParam().make != nullptr) {
      std::ofstream(image).close();
      fs::resize_file(image, 24u << 20);
      commands =
          std::string(GetParam().make) + " " + image + " && mount -o loop " + image + " " + at;
    }
    mounted_ =
        std::system(("PATH=$PATH:/usr/sbin; { " + commands + "; } >/dev/null 2>&1").c_str()) == 0;
    if (!mounted_) GTEST_SKIP() << "no " << GetParam().name << " can be mounted here";
    auto env = RealEnv::open({.data_directory = (root_ / "m/data").string()});
    ASSERT_TRUE(env.ok()) << env.status().to_string();
    env_ = std::move(*env);
  }
  void TearDown() override {
    env_.reset();
    if (mounted_) (void)!std::system(("umount " + (root_ / "m").string()).c_str());
    fs::remove_all(root_);
  }
  template <class T>
  T run(Task<T> task) {
    std::optional<T> out;
    const auto wait = [](RealEnv* env, Task<T> task, std::optional<T>* out) -> Task<void> {
      out->emplace(co_await std::move(task));
      env->stop();
    };
    TaskScope scope(*env_->env().executor);
    scope.spawn(wait(env_.get(), std::move(task), &out));
    env_->run();
    return std::move(*out);
  }
  std::unique_ptr<File> open(const std::string& name) {
    auto opened = run(env_->env().disk->open(name, {.create = true, .direct = true}));
    EXPECT_TRUE(opened.ok()) << opened.status().to_string();
    return std::move(*opened);
  }

  fs::path root_;
  bool mounted_ = false;
  std::unique_ptr<RealEnv> env_;
};

TEST_P(PosixDiskTest, a_file_is_allocated_written_and_read_directly) {
  std::unique_ptr<File> file = open("a");
  Status allocated = run(file->allocate(3u << 20));
  ASSERT_TRUE(allocated.ok()) << allocated.to_string();
  EXPECT_EQ(file->size().value(), 3u << 20);
  AlignedBuffer page(4096);
  std::fill_n(page.data(), 4096, 'x');
  for (SyncPlace place : {SyncPlace::kInPlace, SyncPlace::kHelper}) {
    Status written = run(file->write_and_sync(8192, BytesView(page.data(), 4096), place));
    ASSERT_TRUE(written.ok()) << written.to_string();
  }
  EXPECT_EQ(run(file->read_at(8190, 4)).value(), Bytes("\0\0xx", 4));
  // What is there stays when the file grows.
  ASSERT_TRUE(run(file->allocate(4u << 20)).ok());
  EXPECT_EQ(run(file->read_at(12286, 4)).value(), Bytes("xx\0\0", 4));
}

TEST_P(PosixDiskTest, a_full_disk_is_53100_and_gets_back_what_there_was) {
  std::unique_ptr<File> file = open("a");
  ASSERT_TRUE(run(file->allocate(1u << 20)).ok());
  const uint64_t before = env_->env().disk->free_bytes();
  Status full = run(file->allocate(64u << 20));
  EXPECT_EQ(full.sqlstate(), sqlstate::kDiskFull) << full.to_string();
  EXPECT_EQ(file->size().value(), 1u << 20);
  EXPECT_GE(env_->env().disk->free_bytes() + (1u << 19), before);
}

TEST_P(PosixDiskTest, a_sync_does_not_wait_behind_reads) {
  std::unique_ptr<File> file = open("a");
  ASSERT_TRUE(run(file->allocate(4096)).ok());
  // Reading it blocks a helper until somebody opens it for writing.
  const fs::path pipe = root_ / "m/data/pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  Fd writer;
  TaskScope reads(*env_->env().executor);
  const auto read = [](Disk* disk) -> Task<void> {
    Task<Result<Bytes>> reading = disk->read_file("pipe");
    (void)co_await reading;
  };
  for (int i = 0; i < 16; ++i) reads.spawn_now(read(env_->env().disk));
  std::promise<void> synced;
  std::future<bool> was_first = std::async([&] {
    const auto waited = synced.get_future().wait_for(std::chrono::seconds(20));
    writer = Fd(::open(pipe.c_str(), O_RDWR));
    return waited == std::future_status::ready;
  });
  AlignedBuffer page(4096);
  std::fill_n(page.data(), 4096, 'x');
  EXPECT_TRUE(run(file->write_and_sync(0, BytesView(page.data(), 4096), SyncPlace::kHelper)).ok());
  synced.set_value();
  EXPECT_TRUE(was_first.get());
}

INSTANTIATE_TEST_SUITE_P(On, PosixDiskTest,
                         ::testing::Values(Mount{"ext2", "mkfs.ext2 -q -F"},
                                           Mount{"ext3", "mkfs.ext3 -q -F"},
                                           Mount{"ext4", "mkfs.ext4 -q -F"},
                                           Mount{"small_blocks", "mkfs.ext4 -q -F -b 1024"},
                                           Mount{"tmpfs", nullptr}),
                         [](const auto& p) { return p.param.name; });

}  // namespace
}  // namespace quorate::runtime
