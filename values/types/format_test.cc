// Values in keys and in rows are on disk: release 0.2 writes these bytes.
#include <gtest/gtest.h>

#include "base/testing/golden.h"
#include "values/types/key_encoding.h"
#include "values/types/record.h"
#include "values/types/text_io.h"
#include "values/types/user_oid.h"
#include "values/types/user_type.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

struct GoldenValue {
  std::string_view type, text;
  std::string_view in_row, in_key;  // no key: the type has no order
};

constexpr GoldenValue kGoldenValues[] = {
    {"bool", "t", "01", "0101"},
    {"char", "x", "78", "01780001"},
    {"int2", "-300", "d704", "017ffffffffffffed4"},
    {"int4", "70000", "e0c508", "018000000000011170"},
    {"int8", "-5000000000", "ffc7afa025", "017ffffffed5fa0e00"},
    {"oid", "4000000000", "80a0d9e61d", "0180000000ee6b2800"},
    {"float4", "1.5", "0000c03f", "01bff8000000000000"},
    {"float8", "-2.25", "00000000000002c0", "013ffdffffffffffff"},
    {"numeric", "-1234.500", "010344d612", "01027ffffffbf2dcccff"},
    {"numeric", "0.001", "000301", "01047ffffffe0b00"},
    {"numeric", "0", "0000", "0103"},
    {"numeric", "NaN", "02", "0106"},
    {"numeric", "Infinity", "03", "0105"},
    {"text", "abc", "616263", "016162630001"},
    {"name", "abc", "616263", "016162630001"},
    {"varchar", "abc", "616263", "016162630001"},
    {"bpchar", "abc  ", "6162632020", "016162630001"},
    {"bytea", R"(\x6100ff)", "6100ff", "016100ffff0001"},
    {"uuid", "00112233-4455-6677-8899-aabbccddeeff", "00112233445566778899aabbccddeeff",
     "0100ff112233445566778899aabbccddeeff0001"},
    {"date", "2026-03-04", "ae9501", "018000000000002557"},
    {"time", "05:06:07.8", "808bf3ec8801", "018000000446ce62c0"},
    {"timetz", "05:06:07+02", "c02dc24604000000e0e3ffff", "0180000002999ae5c07fffffffffffe3e0"},
    {"timestamp", "1999-03-04 05:06:07", "ffc8c3b2e1f20b", "017fffe834f4d78dc0"},
    {"timestamptz", "2026-03-04 05:06:07+02", "8097e4ea9bcaf702", "018002ef28deac85c0"},
    {"interval", "1 mon 2 days 3 sec", "c0c62d00000000000200000001000000",
     "01800000000000000000000283bb19c6c0"},
    {"json", R"({"a": 1})", "7b2261223a20317d", ""},
    {"jsonb", R"({"a": [1.50, "s", null], "b": true})",
     "7b2261223a205b312e35302c202273222c206e756c6c5d2c202262223a20747275657d",
     "0106000000026100010500000003030480000001100002730001016200010474"},
    {"_int4", "{1,NULL,3}", "011703020202000206",
     "010180000000000000010201800000000000000300018000000000000003800000000000"
     "0001"},
    {"_text", "[2:3][1:1]={{a},{bc}}", "0219020401020261036263",
     "010161000101626300010002800000000000000280000000000000028000000000000001"
     "8000000000000001"},
    {"bit", "101", "00000003a0", "01a000ff0100ff00ff00ff030001"},
    {"varbit", "101000001", "00000009a080", "01a08000ff0100ff00ff00ff090001"},
    {"inet", "192.0.2.1/24", "18c0000201", "0104c000ff0200ff18c000ff02010001"},
    {"cidr", "2001:db8::/32", "2020010db8000000000000000000000000",
     "011020010db800ff00ff00ff00ff00ff00ff00ff00ff00ff00ff00ff00ff2020010db800"
     "ff00ff00ff00ff00ff00ff00ff00ff00ff00ff00ff00ff0001"},
    {"macaddr", "08:00:2b:01:02:03", "08002b010203", "010800ff2b0102030001"},
    {"macaddr8", "08:00:2b:01:02:03:04:05", "08002b0102030405", "010800ff2b01020304050001"},
    {"money", "12.34", "a413", "0180000000000004d2"},
    {"tsvector", "a:2A b", "0000000261000001c00262000000",
     "0100ff00ff00ff0f00ff00ff00ff02016100fffffefff4026200ffffff0001"},
    {"tsquery", "a:*A <2> !b", "0000000402040002020101000062000108016100",
     "0100ff00ff00ff0400ff00ff00ff04fbfefff14110f96200ffff684841436100fffffd0001"},
    {"pg_lsn", "1/2A", "000000010000002a", "0100ff00ff00ff0100ff00ff00ff2a0001"},
    {"tid", "(3,4)", "000000030004", "0100ff00ff00ff0300ff040001"},
    {"int4range", "[1,5)", "1701010201010a",
     "01018000ff00ff00ff00ff00ff00ff0101018000ff00ff00ff00ff00ff00ff05010001"},
    {"numrange", "(1.5,)", "a40d020300010f03", "0101048000ff00ff011000ff0202030001"},
    {"daterange", "empty", "ba08", "010001"},
    {"int4multirange", "{[1,3),[5,7)}", "1701010201010601010a01010e",
     "01018000ff00ff00ff00ff00ff00ff0101018000ff00ff00ff00ff00ff00ff0301018000"
     "ff00ff00ff00ff00ff00ff0501018000ff00ff00ff00ff00ff00ff07010001"},
    {"point", "(1,2)", "3ff00000000000004000000000000000", ""},
    {"lseg", "[(1,2),(3,4)]", "3ff0000000000000400000000000000040080000000000004010000000000000",
     ""},
    {"box", "(3,4),(1,2)", "400800000000000040100000000000003ff00000000000004000000000000000", ""},
    {"path", "[(1,2),(3,4)]",
     "00000000023ff00000000000004000000000000000400800000000000040100000000000"
     "00",
     ""},
    {"polygon", "((1,2),(3,4),(5,0))",
     "000000033ff0000000000000400000000000000040080000000000004010000000000000"
     "40140000000000000000000000000000",
     ""},
    {"line", "{1,2,3}", "3ff000000000000040000000000000004008000000000000", ""},
    {"circle", "<(1,2),3>", "3ff000000000000040000000000000004008000000000000", ""},
};

void expect_stored_as(Oid type, const Datum& value, std::string_view in_row,
                      std::string_view in_key) {
  Bytes written;
  encode_value(type, value, written);
  EXPECT_EQ(to_hex(written), in_row);
  if (!in_key.empty()) {
    written.clear();
    encode_key(Type{type}, value, false, false, written);
    ASSERT_EQ(to_hex(written), in_key);
    const Bytes key = bytes_of_hex(in_key);
    BytesView rest = key;
    Datum read;
    ASSERT_TRUE(decode_key(Type{type}, rest, false, false, &read).ok());
    EXPECT_TRUE(rest.empty());
    written.clear();
    encode_key(Type{type}, read, false, false, written);
    EXPECT_EQ(to_hex(written), in_key) << "after decoding";
  }
  const Bytes row = bytes_of_hex(in_row);
  const Result<Datum> read = decode_value(type, row);
  ASSERT_TRUE(read.ok());
  written.clear();
  encode_value(type, *read, written);
  EXPECT_EQ(to_hex(written), in_row) << "after decoding";
}

TEST(ValueFormats, built_in_types) {
  for (const GoldenValue& golden : kGoldenValues) {
    SCOPED_TRACE(std::string(golden.type) + " " + std::string(golden.text));
    const TypeInfo* const type = find_type_by_name(golden.type);
    ASSERT_NE(type, nullptr);
    const Result<Datum> value = input_text(Type{type->oid}, golden.text, IoContext());
    ASSERT_TRUE(value.ok());
    ASSERT_EQ(can_be_key(type->oid), !golden.in_key.empty());
    expect_stored_as(type->oid, *value, golden.in_row, golden.in_key);
  }
}

TEST(ValueFormats, nulls_and_descending_keys) {
  Bytes key;
  encode_key(Type{oid::kText}, Datum::null(), false, true, key);
  encode_key(Type{oid::kText}, Datum::null(), true, false, key);
  encode_key(Type{oid::kInt4}, Datum::of_int(7), true, true, key);
  EXPECT_EQ(to_hex(key), "0002017ffffffffffffff8");
}

TEST(ValueFormats, types_of_extensions) {
  constexpr Oid kCitext = 16200, kHstore = 16202;
  expect_stored_as(kCitext, Datum::of_bytes("aÉ"), "61c389", "0161c3a90001");
  expect_stored_as(kHstore, input_text(Type{kHstore}, "c=>NULL, a=>b", IoContext()).value(),
                   "61626300000000020000000200000004000000060000000700000002",
                   "0161626300ff00ff00ff00ff0200ff00ff00ff0200ff00ff00ff0400ff00ff00ff0600ff00ff00f"
                   "f0700ff00ff00ff020001");
  constexpr Oid kLtree = 16204, kLquery = 16206, kCube = 16210;
  const auto read = [](Oid type, std::string_view text) {
    return input_text(Type{type}, text, IoContext()).value();
  };
  expect_stored_as(kLtree, read(kLtree, "a.b"), "612e62", "01612e620001");
  expect_stored_as(kLquery, read(kLquery, "a*@.*{0,}"), "61402a2e2a", "");
  expect_stored_as(kCube, read(kCube, "(1.1),(-1.1)"), "000000013ff199999999999abff199999999999a",
                   "0101400e66666666666580ffbff199999999999a80010001");
  EXPECT_EQ(domain_type_of(0x4001, kCitext), 0x70007e90u);
  EXPECT_EQ(stored_as(domain_type_of(0x4001, kHstore + 1)), kHstore + 1);
}

TEST(ValueFormats, user_types) {
  EXPECT_EQ(row_type_of(0x4001), 0x4001'0004u);
  EXPECT_EQ(enum_type_of(0x4001), 0x4001'0006u);
  EXPECT_EQ(domain_type_of(0x4001, oid::kInt4), 0x7000'402eu);
  EXPECT_EQ(domain_type_of(0x8002, enum_type_of(0x4001)), 0x6000'9b58u);
  expect_stored_as(enum_type_of(0x4001), Datum::of_bytes("\x81"), "81", "01810001");
  const Oid types[] = {oid::kInt4, oid::kBool, oid::kText};
  const Datum fields[] = {Datum::of_int(7), Datum::null(), Datum::of_bytes("ab")};
  expect_stored_as(row_type_of(0x4001), make_record(types, fields), "0317020e100019036162",
                   "01010000001780000000000000070201000000196162000103");
}

// A process meets ever new ones, as of temporary tables.
TEST(UserTypes, share_their_rows_and_know_their_own_arrays) {
  for (const auto type_of : {row_type_of, enum_type_of}) {
    const Oid a = type_of(20'000), b = type_of(20'001);
    EXPECT_EQ(find_type(a), find_type(b));
    EXPECT_EQ(find_type(array_type(a)), find_type(array_type(b)));
    EXPECT_NE(array_type(a), array_type(b));
    EXPECT_EQ(element_type(array_type(b)), b);
  }
}

}  // namespace
}  // namespace quorate::sql
