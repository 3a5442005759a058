// A definition that an earlier release stored must keep its meaning, although its literals are refused today.
#include "sql/catalog/released_values.h"

#include <gtest/gtest.h>

#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

std::string read_stored_literal(Oid type, const std::string& stored) {
  const Result<Datum> value = input_text(Type{type}, respelled_literal(type, stored), IoContext());
  return value.ok() ? to_text(Type{type}, *value, IoContext()) : value.status().to_string();
}

TEST(ReleasedValues, an_empty_tid_is_the_first) {
  EXPECT_EQ(read_stored_literal(oid::kTid, ""), "(0,0)");
  EXPECT_EQ(read_stored_literal(oid::kTid, "(0,7)"), "(0,7)");
}

TEST(ReleasedValues, a_quarter_has_three_months) {
  EXPECT_EQ(read_stored_literal(oid::kInterval, "1 quarter"), "3 mons");
  EXPECT_EQ(read_stored_literal(oid::kInterval, "1 year -2QTR 1 month"), "7 mons");
  EXPECT_EQ(read_stored_literal(oid::kInterval, "1.34 quarter 2 days"), "4 mons 2 days");
  EXPECT_EQ(read_stored_literal(oid::kInterval, "41 quarter ago"), "-10 years -3 mons");
  EXPECT_EQ(read_stored_literal(oid::kText, "1 quarter"), "1 quarter");
}

}  // namespace
}  // namespace quorate::sql
