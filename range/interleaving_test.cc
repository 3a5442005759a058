#include "range/interleaving.h"

#include <gtest/gtest.h>

#include "base/ordered_encoding.h"

namespace quorate::range::keys {
namespace {

Bytes integer_key(uint64_t table, int64_t prefix, BytesView rest) {
  Bytes key = interleaved_index_prefix(TableId(table), IndexId(1),
                                       group_number("shop", PrefixType::kInteger));
  key += '\x01';
  put_ordered_i64(prefix, key);
  return key.append(rest);
}

Bytes text_key(uint64_t table, BytesView prefix, BytesView rest) {
  Bytes key = interleaved_index_prefix(TableId(table), IndexId(1),
                                       group_number("shop", PrefixType::kBytes));
  key += '\x01';
  put_ordered_bytes(prefix, key);
  return key.append(rest);
}

TEST(Interleaving, the_stored_form_is_frozen) {
  EXPECT_EQ(to_hex(stored_key(integer_key(0x4000, 7, "r"))),
            "11debc1946"
            "018000000000000007"
            "000040000001"
            "72");
  EXPECT_EQ(to_hex(stored_key(text_key(0x4000, Bytes("a\0", 2), "r"))),
            "11debc1947"
            "016100ff0001"
            "000040000001"
            "72");
}

TEST(Interleaving, rows_are_stored_by_prefix_then_table) {
  const std::vector<std::vector<Bytes>> lists = {
      {integer_key(9, -1, "z"), integer_key(8, 0, ""), integer_key(8, 0, "z"),
       integer_key(9, 0, "a"), integer_key(8, 256, "")},
      {text_key(9, "", "z"), text_key(8, "a", "z"), text_key(9, "a", ""),
       text_key(8, Bytes("a\0", 2), ""), text_key(8, "b", "")}};
  for (const std::vector<Bytes>& keys : lists) {
    for (size_t i = 0; i < keys.size(); ++i) {
      EXPECT_EQ(index_form(stored_key(keys[i])), keys[i]);
      EXPECT_TRUE(i == 0 || stored_key(keys[i - 1]) < stored_key(keys[i])) << i;
    }
  }
}

// As txn::scan_interleaved() does it, a row at a time.
std::vector<Bytes> scan(const std::set<Bytes>& stored, KeySpan span, bool reverse) {
  const auto nearest = [&](const KeySpan& s) {
    Bytes found;
    for (const Bytes& key : stored) {
      if (s.contains(key) && (reverse || found.empty())) found = key;
    }
    return found;
  };
  std::vector<Bytes> out;
  for (std::optional<Section> section = first_section(span, reverse); !span.empty();) {
    if (!section) {
      const Bytes next = nearest(stored_hull(span));
      if (next.empty()) break;
      section = section_beside(span, next);
    }
    const Bytes row = nearest(section->stored);
    KeySpan left = row.empty() ? KeySpan::nothing() : section->stored;
    if (!row.empty()) {
      out.push_back(index_form(row));
      (reverse ? left.end : left.start) = reverse ? row : key_successor(row);
    }
    span = rest_after(span, *section, left, reverse);
    section = row.empty() || span.empty() ? std::nullopt : first_section(span, reverse);
  }
  if (reverse) std::ranges::reverse(out);
  return out;
}

// Bounds are all beginnings of all keys, and their successors.
void expect_all_spans(const std::set<Bytes>& own, const std::set<Bytes>& others) {
  std::set<Bytes> stored, bounds;
  for (const std::set<Bytes>* keys : {&own, &others}) {
    for (const Bytes& key : *keys) stored.insert(stored_key(key));
  }
  const size_t head = interleaved_index_prefix(TableId(), IndexId(), 0).size();
  for (const Bytes& key : own) {
    for (size_t size = head; size <= key.size(); ++size)
      bounds.insert({key.substr(0, size), prefix_successor(key.substr(0, size))});
  }
  for (auto start = bounds.begin(); start != bounds.end(); ++start) {
    for (auto end = std::next(start); end != bounds.end(); ++end) {
      const std::vector<Bytes> expected(own.lower_bound(*start), own.lower_bound(*end));
      for (const bool reverse : {false, true})
        ASSERT_EQ(scan(stored, {*start, *end}, reverse), expected)
            << to_hex(*start) << " " << to_hex(*end) << " " << reverse;
    }
  }
}

TEST(Interleaving, sections_cover_exactly_a_span) {
  expect_all_spans(
      {integer_key(8, -1, "a"), integer_key(8, 1, ""), integer_key(8, 1, "ab"),
       integer_key(8, 2, "b"), integer_key(8, 255, "a"), integer_key(8, INT64_MAX, "\xff")},
      {integer_key(7, 1, "a"), integer_key(9, 1, "a"), integer_key(9, 3, ""),
       integer_key(7, 256, "")});
  expect_all_spans({text_key(8, "", "a"), text_key(8, "a", "a"), text_key(8, "a", "b"),
                    text_key(8, Bytes("a\0b", 3), ""), text_key(8, "b\xff", "a")},
                   {text_key(7, "a", ""), text_key(9, "a", ""), text_key(9, "ab", "")});
}

}  // namespace
}  // namespace quorate::range::keys
