// The bytes of change records and of what belongs to them are frozen.
#include "sql/catalog/change_record.h"

#include <gtest/gtest.h>

#include "base/testing/golden.h"
#include "range/change_record_key.h"
#include "sql/catalog/subscription.h"
#include "sql/catalog/xmin.h"

namespace quorate::sql {
namespace {

TEST(ChangeRecord, head_and_entries_are_frozen) {
  Bytes record;
  append_record_head({1, 2, 3, true, "o", 4, 5, {TableId(6)}, {{7, TableId(8), 9}}}, &record);
  append_record_entry({RecordEntry::Kind::kUpdate, 300, "a", "", "bc", "d"}, &record);
  EXPECT_EQ(to_hex(record),
            "0e01020301016f040a010601070809"
            "55ac020161000262630164");
}

TEST(ChangeRecord, its_key_is_frozen_and_is_told_from_those_of_rows) {
  namespace keys = range::keys;
  const Bytes key = keys::change_record_key(keys::change_records_prefix(shared_record_home(), 5),
                                            NodeId(8), Timestamp(6), TxnId{7, 0}, 9);
  EXPECT_EQ(to_hex(key), "1000000032fffe7f00000005080000000000000006000000000000000700000009");
  EXPECT_TRUE(keys::is_change_record(key));
  EXPECT_EQ(keys::change_record_database(key), 5u);
  EXPECT_EQ(keys::change_record_piece(key), 9u);
  const Bytes tail = key.substr(shared_record_home().size());
  EXPECT_FALSE(keys::is_change_record(keys::index_prefix(TableId(200), IndexId(1)) + tail));
  const Bytes section = bytes_of_hex("1100000002018000000000000001000000c8");
  EXPECT_TRUE(keys::is_change_record(section + tail));
  EXPECT_FALSE(keys::is_change_record(section + bytes_of_hex("0001") + tail));
}

TEST(ChangeRecord, entries_are_put_together_from_pieces_of_any_size) {
  Bytes entries;
  const std::vector<Bytes> values = {"", Bytes(200, 'a'), "b", Bytes(50, 'c')};
  for (const Bytes& value : values)
    append_record_entry({.kind = RecordEntry::Kind::kMessage, .value = value}, &entries);
  for (size_t size = 1; size <= entries.size(); ++size) {
    RecordReader reader;
    std::vector<Bytes> read;
    for (size_t at = 0; at < entries.size(); at += size) {
      const Bytes piece = entries.substr(at, size);
      reader.add(piece);
      while (const std::optional<RecordEntry> entry = reader.next().value())
        read.emplace_back(entry->value);
    }
    EXPECT_EQ(read, values) << size;
    EXPECT_FALSE(reader.ends_within_entry());
  }
}

TEST(ChangeRecord, a_note_follows_xmin_and_leaves_it_as_it_is) {
  const TxnId writer{1, 0x73000102};
  Bytes value = bytes_of_hex("1000");
  append_xmin(writer, &value);
  EXPECT_EQ(row_note_of(value), RowNote::kNone);
  append_row_note(RowNote::kRecorded, &value);
  EXPECT_EQ(to_hex(value), "10000201007372");
  set_row_note(RowNote::kSoleChange, &value);
  EXPECT_EQ(to_hex(value), "10000201007373");
  EXPECT_EQ(row_note_of(value), RowNote::kSoleChange);
  EXPECT_EQ(xmin_of(value), xmin_of(writer));
}

TEST(ChangeRecord, a_subscription_without_replicated_transactions_has_format_2) {
  SubscriptionDescriptor subscription;
  Bytes expected = encode(subscription) + '\1';
  expected[0] = subscription.format = 2;
  subscription.skips_replicated = true;
  expect_golden(subscription, to_hex(expected));
}

}  // namespace
}  // namespace quorate::sql
