// The contract of CheckpointStore, held against both implementations: LMDB in a real directory, and
// the simulator's model of it. What could go wrong: the model is kinder than LMDB, so that the
// simulator proves nothing.
#include "storage/lmdb/checkpoint_store.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "runtime/random.h"
#include "runtime/sim/sim_env.h"
#include "storage/lmdb/key_chain.h"
#include "storage/lmdb/lmdb_env.h"
#include "storage/sim/map_checkpoint_store.h"
#include "storage/testing/host_disk.h"

namespace quorate::storage {
namespace {

enum class Kind { kMap, kLmdb };

class CheckpointStoreTest : public ::testing::TestWithParam<Kind> {
 protected:
  void SetUp() override {
    char name[] = "/tmp/quorate-lmdb-XXXXXX";
    if (GetParam() == Kind::kLmdb) root_ = ::mkdtemp(name);
    open();
  }
  void TearDown() override {
    store_.reset();
    env_.reset();
    if (!root_.empty()) std::filesystem::remove_all(root_);
  }
  void open() {
    store_.reset();
    env_.reset();
    env_ = std::make_unique<runtime::SimNodeEnv>(world_, "n1");
    if (GetParam() == Kind::kMap) {
      store_ = make_map_checkpoint_store(env_->env(), map_);
      return;
    }
    host_ = std::make_unique<HostDisk>(*env_->env().disk, root_);
    env_->env().disk = host_.get();
    LmdbOptions options;
    options.map_bytes = 8u << 20;
    auto opened = env_->run(open_lmdb(env_->env(), "lmdb", options));
    ASSERT_TRUE(opened.ok()) << opened.status().to_string();
    store_ = std::move(*opened);
  }
  Status write(std::function<Status(CheckpointWriter&)> fill) {
    return env_->run(store_->write(std::move(fill)));
  }
  std::vector<std::string> walk(CheckpointReader& reader) {
    std::vector<std::string> out;
    auto c = reader.cursor();
    for (bool more = c->seek("a"); more; more = c->next()) {
      out.push_back(Bytes(c->key()) + "=" + Bytes(c->value()));
    }
    return out;
  }

  runtime::SimWorld world_{1};
  std::unique_ptr<runtime::SimNodeEnv> env_;
  std::unique_ptr<HostDisk> host_;
  std::string root_;
  std::shared_ptr<MapCheckpointDisk> map_ = std::make_shared<MapCheckpointDisk>();
  std::unique_ptr<CheckpointStore> store_;
};

using Strings = std::vector<std::string>;

TEST_P(CheckpointStoreTest, a_write_is_all_or_nothing_and_survives) {
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                RETURN_IF_ERROR(w.put("a", "1"));
                EXPECT_EQ(w.get("a"), "1");
                return w.put("b", "2");
              }).ok());
  EXPECT_FALSE(write([](CheckpointWriter& w) {
                 RETURN_IF_ERROR(w.put("c", "3"));
                 return internal_error("no");
               }).ok());
  for (int round = 0; round < 2; ++round) {
    auto reader = store_->read();
    EXPECT_EQ(walk(*reader), (Strings{"a=1", "b=2"}));
    EXPECT_EQ(reader->get("c"), std::nullopt);
    EXPECT_GT(store_->used_bytes(), 0u);
    reader.reset();
    if (round == 0) open();
  }
}

TEST_P(CheckpointStoreTest, a_reader_sees_the_moment_it_was_made) {
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.put("a", "1"); }).ok());
  auto old_reader = store_->read();
  auto old_cursor = old_reader->cursor();
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                RETURN_IF_ERROR(w.put("a", "2"));
                return w.put("b", "3");
              }).ok());
  EXPECT_EQ(old_reader->get("a"), "1");
  EXPECT_EQ(walk(*old_reader), Strings{"a=1"});
  EXPECT_TRUE(old_cursor->seek("a"));
  EXPECT_FALSE(old_cursor->next());
  old_cursor.reset();
  old_reader.reset();
  auto reader = store_->read();
  EXPECT_EQ(walk(*reader), (Strings{"a=2", "b=3"}));
}

TEST_P(CheckpointStoreTest, cursors_walk_both_ways_from_any_key) {
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                for (Bytes k : {"b", "d", "f"}) RETURN_IF_ERROR(w.put(k, k));
                return Status();
              }).ok());
  auto reader = store_->read();
  auto c = reader->cursor();
  EXPECT_TRUE(c->seek("c"));
  EXPECT_EQ(c->key(), "d");
  EXPECT_TRUE(c->prev());
  EXPECT_EQ(c->key(), "b");
  EXPECT_FALSE(c->prev());
  EXPECT_FALSE(c->valid());
  EXPECT_TRUE(c->seek_before("f"));
  EXPECT_EQ(c->key(), "d");
  EXPECT_TRUE(c->seek_before("z"));
  EXPECT_EQ(c->key(), "f");
  EXPECT_TRUE(c->seek_before(""));
  EXPECT_EQ(c->key(), "f");
  EXPECT_FALSE(c->next());
  EXPECT_FALSE(c->seek_before("b"));
  EXPECT_FALSE(c->seek("g"));
}

TEST_P(CheckpointStoreTest, pages_of_records_continue_a_walk_up_to_the_last_one) {
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                for (int i = 0; i < 300; ++i)
                  RETURN_IF_ERROR(w.put(fmt::format("k{:03}", i), Bytes(i == 99 ? 9000 : i, 'v')));
                return Status();
              }).ok());
  auto reader = store_->read();
  auto c = reader->cursor();
  Strings seen;
  for (bool more = c->seek("k"); more; more = c->next()) {
    seen.push_back(Bytes(c->key()) + "=" + Bytes(c->value()));
    StoredRecord page[37];
    char keys[1000];
    std::span<char> room = keys;
    for (const StoredRecord& record : std::span(page, c->next_records(page, room)))
      seen.push_back(Bytes(record.key) + "=" + Bytes(record.value));
    EXPECT_EQ(seen.back(), Bytes(c->key()) + "=" + Bytes(c->value()));
  }
  EXPECT_EQ(seen, walk(*reader));
}

TEST_P(CheckpointStoreTest, a_write_walks_its_own_changes_both_ways) {
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                for (Bytes k : {"b", "d", "f", "h"}) RETURN_IF_ERROR(w.put(k, "old"));
                return Status();
              }).ok());
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                for (Bytes k : {"a", "d", "g"}) RETURN_IF_ERROR(w.put(k, "new"));
                RETURN_IF_ERROR(w.remove("f"));
                RETURN_IF_ERROR(w.remove("h"));
                EXPECT_EQ(w.get("f"), std::nullopt);
                auto c = w.cursor();
                Strings up, down;
                for (bool more = c->seek("a"); more; more = c->next())
                  up.push_back(Bytes(c->key()) + "=" + Bytes(c->value()));
                EXPECT_EQ(up, (Strings{"a=new", "b=old", "d=new", "g=new"}));
                for (bool more = c->seek_before("z"); more; more = c->prev())
                  down.push_back(Bytes(c->key()));
                EXPECT_EQ(down, (Strings{"g", "d", "b", "a"}));
                return Status();
              }).ok());
  EXPECT_EQ(walk(*store_->read()), (Strings{"a=new", "b=old", "d=new", "g=new"}));
}

TEST_P(CheckpointStoreTest, spans_are_removed_with_their_ends_right) {
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                for (int i = 0; i < 500; ++i) {
                  RETURN_IF_ERROR(w.put(fmt::format("k{:03}", i), Bytes(50, 'v')));
                }
                return Status();
              }).ok());
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                RETURN_IF_ERROR(w.remove_span("k010", "k490"));
                RETURN_IF_ERROR(w.remove("nothing"));
                EXPECT_EQ(w.get("k010"), std::nullopt);
                auto c = w.cursor();
                EXPECT_TRUE(c->seek("k010"));
                EXPECT_EQ(c->key(), "k490");
                return w.remove("k000");
              }).ok());
  EXPECT_EQ(walk(*store_->read()).size(), 19u);
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.remove_span("k5", ""); }).ok());
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.remove_span("a", ""); }).ok());
  EXPECT_TRUE(walk(*store_->read()).empty());
}

TEST_P(CheckpointStoreTest, large_values_and_the_longest_key_are_kept) {
  const Bytes key(511, 'k'), value(3u << 20, 'v');
  ASSERT_TRUE(write([&](CheckpointWriter& w) { return w.put(key, value); }).ok());
  EXPECT_EQ(store_->read()->get(key), value);
}

// Frozen.
TEST_P(CheckpointStoreTest, short_keys_keep_their_bytes_and_long_ones_are_chains) {
  store_ = with_long_keys(std::move(store_));
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                RETURN_IF_ERROR(w.put(Bytes(510, 'k'), "short"));
                RETURN_IF_ERROR(w.put(Bytes(511, 'k'), "one"));
                return w.put(Bytes(511 + 478, 'k') + "end", "two");
              }).ok());
  open();
  const Bytes first(
      "\xff\x16\x9c\x85\xf1\x35\xfa\x89\xe1\x13\xc9\xaf\x62\x34\xee\x27\xe8"
      "\xa7\x31\xf2\x7f\x56\xa4\xf7\xa6\x8e\xde\x59\xed\x63\x76\x7f\x6f",
      33);
  const Bytes second(
      "\xff\x16\x9c\x85\xf1\x35\xfa\x89\xe1\x37\xde\x01\xdc\x7c\xb8\xd0\x20"
      "\x78\xc8\x60\x65\xd6\x14\x55\x91\x79\x89\xa9\x1f\xae\x9f\xee\x69",
      33);
  Strings wanted{Bytes(510, 'k') + "=short", Bytes(511, 'k') + "=", first + "=one",
                 first + Bytes(478, 'k') + "=", second + "end=two"};
  std::ranges::sort(wanted);
  EXPECT_EQ(walk(*store_->read()), wanted);
}

// Most share a long start with others, and many end at the border of a piece.
Bytes draw_long_key(runtime::Random& random) {
  const size_t border = 511 + 478 * random.below(random.chance(0.7) ? 2 : 17);
  Bytes key(random.chance(0.6) ? border - 2 + random.below(5) : 1 + random.below(8192), 'k');
  for (size_t n = random.below(3); n > 0; --n) {
    const size_t at =
        random.below(random.chance(0.5) ? std::min<size_t>(3, key.size()) : key.size());
    key[key.size() - 1 - at] = "\0jl\xff"[random.below(4)];
  }
  key[0] = random.chance(0.9) ? 'k' : 'b';
  return key;
}

using KeyModel = std::map<Bytes, Bytes>;

// Of a reader or a writer. Keys are not printed: they are too long.
template <class Source>
void expect_as_in(const KeyModel& model, Source& source, runtime::Random& random,
                  Bytes (*draw_key)(runtime::Random&) = draw_long_key) {
  const auto cursor = source.cursor();
  const auto stands_at = [&](KeyModel::const_iterator it) {
    if (it == model.end()) return !cursor->valid();
    return cursor->valid() && cursor->key() == it->first && cursor->value() == it->second;
  };
  const auto before = [&](KeyModel::const_iterator it) {
    return it == model.begin() ? model.end() : std::prev(it);
  };
  cursor->seek_before("");
  ASSERT_TRUE(stands_at(before(model.end())));
  cursor->seek("");
  for (auto it = model.begin(); it != model.end(); ++it, cursor->next()) {
    ASSERT_TRUE(stands_at(it));
    ASSERT_EQ(source.get(it->first), it->second);
  }
  ASSERT_FALSE(cursor->valid());
  for (int i = 0; i < 20; ++i) {
    const Bytes key = draw_key(random);
    ASSERT_EQ(source.get(key).has_value(), model.contains(key));
    auto it = model.lower_bound(key);
    if (i % 2 == 0) {
      cursor->seek(key);
    } else {
      cursor->seek_before(key);
      it = before(it);
    }
    for (int step = 0; step < 6; ++step) {
      ASSERT_TRUE(stands_at(it)) << "step " << step << " from a key of " << key.size();
      if (it == model.end()) break;
      const bool forward = random.chance(0.5);
      it = forward ? std::next(it) : before(it);
      (void)(forward ? cursor->next() : cursor->prev());
    }
  }
}

Status change_at_random(KeyModel& model, CheckpointWriter& w, runtime::Random& random) {
  Bytes key = draw_long_key(random);
  if (random.chance(0.02)) {
    const Bytes end = std::max(key, draw_long_key(random));
    model.erase(model.lower_bound(key), model.lower_bound(end));
    return w.remove_span(key, end);
  }
  if (random.chance(0.7)) return w.put(key, model[key] = std::to_string(random.next()));
  if (const auto near = model.lower_bound(key); near != model.end() && random.chance(0.8))
    key = near->first;
  model.erase(key);
  return w.remove(key);
}

TEST_P(CheckpointStoreTest, long_keys_agree_with_an_ordered_map) {
  store_ = with_long_keys(std::move(store_));
  runtime::Random random(7);
  KeyModel model{{"b", "1"}, {Bytes(510, 'k'), "2"}, {"l", "3"}};
  ASSERT_TRUE(write([&](CheckpointWriter& w) {
                for (const auto& [key, value] : model) RETURN_IF_ERROR(w.put(key, value));
                return Status();
              }).ok());
  for (int round = 0; round < 100 && !HasFailure(); ++round) {
    expect_as_in(model, *store_->read(), random);
    ASSERT_TRUE(write([&](CheckpointWriter& w) {
                  for (int i = 0; i < 20; ++i) RETURN_IF_ERROR(change_at_random(model, w, random));
                  expect_as_in(model, w, random);
                  return Status();
                }).ok());
  }
  ASSERT_TRUE(write([](CheckpointWriter& w) {
                for (int i = 0; i < 600; ++i)
                  RETURN_IF_ERROR(w.put(Bytes(600, 'm') + std::to_string(i), "v"));
                return w.remove_span("a", "");
              }).ok());
  open();
  EXPECT_EQ(walk(*store_->read()).size(), 0u) << "pieces are left behind";
}

TEST_P(CheckpointStoreTest, packed_records_of_any_size_and_order_are_as_if_put) {
  runtime::Random random(1);
  std::map<Bytes, Bytes> expected;
  for (int round = 0; round < 10; ++round) {
    StoredRecords records;
    for (int i = 0; i < 200; ++i) {
      const uint64_t n = random.below(500);
      const Bytes key = fmt::format("d{:03}", n) + Bytes(n % 5 == 0 ? 507 : 0, 'k');
      expected[key] = Bytes(random.below(random.chance(0.2) ? 5000 : 50), 'v');
      records.emplace_back(key, expected[key]);
    }
    if (round % 2 == 0) std::ranges::stable_sort(records, {}, &std::pair<Bytes, Bytes>::first);
    ASSERT_TRUE(write([&](CheckpointWriter& w) { return w.put_all(records); }).ok());
    Strings all;
    for (const auto& [key, value] : expected) all.push_back(key + "=" + value);
    ASSERT_TRUE(walk(*store_->read()) == all) << round;
  }
}

Bytes row_key(char keyspace, uint64_t n) {
  return fmt::format("{}table{:04}", keyspace, n) + Bytes(n % 97 == 0 ? 600 : n % 3, 'k');
}
Bytes draw_row_key(runtime::Random& random) {
  return row_key("dhi"[random.below(3)], random.below(600));
}

// A run of ascending keys that are put or removed, mostly with small values.
Status change_rows_at_random(KeyModel& model, CheckpointWriter& w, runtime::Random& random) {
  if (random.chance(0.05)) {
    const Bytes start = draw_row_key(random), end = std::max(start, draw_row_key(random));
    model.erase(model.lower_bound(start), model.lower_bound(end));
    return w.remove_span(start, end);
  }
  const char keyspace = "ddhi"[random.below(4)];
  const double removed = random.chance(0.3) ? 0.9 : 0.05;
  const uint64_t step = 1 + random.below(3), size = 1 + random.below(150);
  std::vector<std::pair<Bytes, std::optional<Bytes>>> owned;
  for (uint64_t n = random.below(600), left = 1 + random.below(random.chance(0.5) ? 3 : 200);
       n < 600 && left > 0; n += step, --left) {
    auto& [key, value] = owned.emplace_back(row_key(keyspace, n), std::nullopt);
    model.erase(key);
    if (random.chance(removed)) continue;
    value = model[key] = Bytes(random.below(random.chance(0.01) ? 3000 : size),
                               static_cast<char>('a' + random.below(26)));
  }
  std::vector<StoredChange> changes;
  for (const auto& [key, value] : owned)
    changes.push_back({key, value ? std::optional<BytesView>(*value) : std::nullopt});
  return w.apply(changes);
}

// safety: block-alone
TEST_P(CheckpointStoreTest, rows_in_blocks_agree_with_an_ordered_map) {
  store_ = with_long_keys(std::move(store_));
  runtime::Random random(3);
  KeyModel model;
  for (int round = 0; round < 80 && !HasFailure(); ++round) {
    ASSERT_TRUE(write([&](CheckpointWriter& w) {
                  if (round % 5 != 4) w.allow_blocks();
                  for (int i = 0; i < 6; ++i)
                    RETURN_IF_ERROR(change_rows_at_random(model, w, random));
                  expect_as_in(model, w, random, draw_row_key);
                  return Status();
                }).ok());
    expect_as_in(model, *store_->read(), random, draw_row_key);
  }
}

INSTANTIATE_TEST_SUITE_P(Both, CheckpointStoreTest, ::testing::Values(Kind::kMap, Kind::kLmdb),
                         [](const auto& p) { return p.param == Kind::kMap ? "map" : "lmdb"; });

using LmdbTest = CheckpointStoreTest;
INSTANTIATE_TEST_SUITE_P(Lmdb, LmdbTest, ::testing::Values(Kind::kLmdb),
                         [](const auto&) { return "lmdb"; });

TEST_P(LmdbTest, a_full_map_is_53100_and_leaves_the_store_as_it_was) {
  if (GetParam() != Kind::kLmdb) GTEST_SKIP();
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.put("a", "1"); }).ok());
  Status full = write([](CheckpointWriter& w) {
    for (int i = 0; i < 100; ++i) {
      RETURN_IF_ERROR(w.put(fmt::format("k{}", i), Bytes(200'000, 'v')));
    }
    return Status();
  });
  EXPECT_EQ(full.sqlstate(), sqlstate::kDiskFull);
  EXPECT_EQ(walk(*store_->read()), Strings{"a=1"});
  EXPECT_TRUE(write([](CheckpointWriter& w) { return w.put("b", "2"); }).ok());
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // they take all addresses
TEST_P(LmdbTest, a_limit_of_address_space_is_the_stores_limit_or_a_clear_error) {
  if (GetParam() != Kind::kLmdb) GTEST_SKIP();
  const auto open_within = [this](rlim_t bytes) {
    const rlimit limit{bytes, bytes};
    store_.reset();
    if (::setrlimit(RLIMIT_AS, &limit) != 0) std::exit(2);
    auto opened = env_->run(open_lmdb(env_->env(), "other"));
    fmt::print(stderr, "{} {} {}", opened.status().sqlstate().view(),
               opened.ok() ? (*opened)->free_bytes() >> 30 : 0, opened.status().fields().hint);
    std::_Exit(0);
  };
  EXPECT_EXIT(open_within(rlim_t{7} << 30), ::testing::ExitedWithCode(0), "^00000 2 ");
  EXPECT_EXIT(open_within(rlim_t{1} << 29), ::testing::ExitedWithCode(0), "^53200 0 .*ulimit -v");
}
#endif

TEST_P(LmdbTest, packed_records_fill_their_pages_before_other_keys) {
  constexpr size_t kBytes = 1u << 20;
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.put("m", "later"); }).ok());
  for (const size_t size : {100, 300, 1300}) {
    StoredRecords records;
    for (size_t i = 0; i < kBytes / size; ++i)
      records.emplace_back(fmt::format("d{:04}{:05}", size, i), Bytes(size - 10, 'v'));
    const uint64_t before = store_->used_bytes();
    ASSERT_TRUE(write([&](CheckpointWriter& w) { return w.put_all(records); }).ok());
    EXPECT_LT(store_->used_bytes() - before, kBytes * 13 / 10) << size;
  }
}

// Frozen.
TEST_P(LmdbTest, a_block_has_these_bytes_and_a_damaged_one_is_reported) {
  const StoredRecords rows{{"dab", "1"}, {"dac", ""}, {"dacd", "22"}, {"daz", "3"}};
  const Bytes block("\4\0\2\0\xb6\15\0\20\0\22\0\27\0\1b1\1c\2cd22\1z3", 26);
  const auto in_file = [this](const Bytes& bytes) {
    std::ostringstream file;
    file << std::ifstream(root_ + "/lmdb/data.mdb", std::ios::binary).rdbuf();
    return file.view().find(bytes);
  };
  ASSERT_TRUE(write([&](CheckpointWriter& w) { return w.put_all(rows); }).ok());
  EXPECT_EQ(in_file("daz" + block), Bytes::npos) << "release 0.3 may still have to read it";
  ASSERT_TRUE(write([&](CheckpointWriter& w) {
                w.allow_blocks();
                RETURN_IF_ERROR(w.remove_span("d", "e"));
                return w.put_all(rows);
              }).ok());
  const size_t at = in_file("daz" + block);
  ASSERT_NE(at, Bytes::npos);
  store_.reset();
  std::fstream(root_ + "/lmdb/data.mdb").seekp(static_cast<std::streamoff>(at + 3)).put('\3');
  open();
  const auto reader = store_->read();
  EXPECT_EQ(reader->get("dab"), std::nullopt);
  EXPECT_EQ(reader->status().code(), StatusCode::kCorruption);
  EXPECT_EQ(write([](CheckpointWriter& w) { return w.put("dac", "1"); }).code(),
            StatusCode::kCorruption);
}

TEST_P(LmdbTest, scattered_free_pages_are_no_room_for_large_values) {
  store_.reset();
  LmdbOptions options;
  options.map_bytes = 80u << 20;
  options.sync = false;
  auto opened = env_->run(open_lmdb(env_->env(), "larger", options));
  ASSERT_TRUE(opened.ok());
  store_ = std::move(*opened);
  const auto each = [this](int first, int step, bool remove) {
    return write([=](CheckpointWriter& w) {
      for (int i = first; i < 70; i += step) {
        const Bytes key = fmt::format("k{}", i);
        RETURN_IF_ERROR(remove ? w.remove(key) : w.put(key, Bytes(1u << 20, 'v')));
      }
      return Status();
    });
  };
  const auto large = [](CheckpointWriter& w) { return w.put("large", Bytes(32u << 20, 'v')); };
  ASSERT_TRUE(each(0, 1, false).ok());
  ASSERT_TRUE(each(0, 2, true).ok());
  EXPECT_GT(store_->free_bytes(), 40u << 20);
  EXPECT_EQ(write(large).sqlstate(), sqlstate::kDiskFull);
  EXPECT_LT(store_->free_bytes(), 16u << 20);
  ASSERT_TRUE(each(1, 2, true).ok());
  EXPECT_GT(store_->free_bytes(), 64u << 20);
}

TEST_P(LmdbTest, pages_that_became_free_count_as_free_space) {
  if (GetParam() != Kind::kLmdb) GTEST_SKIP();
  const uint64_t before = store_->free_bytes();
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.put("a", Bytes(2u << 20, 'v')); }).ok());
  EXPECT_LT(store_->free_bytes(), before - (1u << 20));
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.remove("a"); }).ok());
  ASSERT_TRUE(write([](CheckpointWriter& w) { return w.put("b", "1"); }).ok());
  EXPECT_GT(store_->free_bytes(), before - (1u << 18));
}

}  // namespace
}  // namespace quorate::storage
