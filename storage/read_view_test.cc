#include "storage/read_view.h"

#include <gtest/gtest.h>

namespace quorate::storage {
namespace {

struct CountingReader final : CheckpointReader {
  std::optional<BytesView> get(BytesView key) override {
    ++gets;
    const auto found = stored.find(key);
    return found == stored.end() ? std::nullopt : std::optional<BytesView>(found->second);
  }
  std::unique_ptr<CheckpointCursor> cursor() override { return nullptr; }
  Status status() const override { return {}; }

  Bytes& put(Keyspace keyspace, BytesView key, BytesView value) {
    Bytes& bytes = stored[Bytes(StoredKey(keyspace, key).view())];
    encode_plain(keyspace, key, value, bytes);
    return bytes;
  }

  std::map<Bytes, Bytes, std::less<>> stored;
  int gets = 0;
};

TEST(View, a_runs_body_is_checked_once_a_request) {
  const auto reader = std::make_shared<CountingReader>();
  Bytes& first = reader->put(Keyspace::kRunBody, "a", "first");
  reader->put(Keyspace::kRunBody, "b", "second");
  reader->put(Keyspace::kRun, "a", "record");
  View view(ViewSources{{}, reader, 0});
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(*view.plain(Keyspace::kRunBody, "a"), "first");
    EXPECT_EQ(*view.plain(Keyspace::kRunBody, "b"), "second");
  }
  EXPECT_EQ(reader->gets, 2);
  EXPECT_EQ(*view.plain(Keyspace::kRun, "a"), "record");

  first.back() ^= 1;
  view.advance(0);
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(view.plain(Keyspace::kRunBody, "a").status().code(), StatusCode::kCorruption);
}

TEST(View, a_large_row_that_was_seen_is_not_read_again) {
  const auto reader = std::make_shared<CountingReader>();
  const auto put_damaged = [&](BytesView key, size_t size) {
    Bytes& bytes = reader->stored[Bytes(StoredKey(Keyspace::kRow, key).view())];
    encode_version(key, {Timestamp(7), false, Bytes(size, 'v')}, bytes);
    bytes.back() ^= 1;
  };
  put_damaged("large", 100'000);
  put_damaged("small", 100);
  View view(ViewSources{{}, reader, 0});
  const auto seen = view.newest_again("large", Timestamp(7));
  ASSERT_TRUE(seen.ok() && *seen);
  EXPECT_EQ((*seen)->ts, Timestamp(7));
  EXPECT_EQ(view.newest_again("large", Timestamp(6)).status().code(), StatusCode::kCorruption);
  EXPECT_EQ(view.newest_again("small", Timestamp(7)).status().code(), StatusCode::kCorruption);
  EXPECT_FALSE(*view.newest_again("none", Timestamp(7)));
}

}  // namespace
}  // namespace quorate::storage
