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

}  // namespace
}  // namespace quorate::storage
