#include "values/functions/index/terms.h"

#include <gtest/gtest.h>

#include <numeric>

#include "values/functions/index/index_class.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

Terms terms_in_second_column(Oid index_class, std::string_view text) {
  const IndexClass& c = *find_index_class(index_class);
  Terms out;
  c.terms->add({1, c.type}, input_text(Type{c.type}, text, IoContext()).value(), &out);
  return out;
}

TEST(IndexTerms, are_frozen) {
  EXPECT_EQ(terms_in_second_column(10020, "7"), (Terms{0x30fdded5d4f3675f}));
  EXPECT_EQ(terms_in_second_column(14604, "-1"), (Terms{0x85ffffffffffffff}));
  EXPECT_EQ(terms_in_second_column(14604, "4611686018427387904"), (Terms{0x8780000000000000}));
  EXPECT_EQ(terms_in_second_column(14608, "1"), (Terms{0x86ffc00000000000}));
  EXPECT_EQ(terms_in_second_column(10073, "a1"), (Terms{0x8614400000000559}));
  EXPECT_EQ(terms_in_second_column(10075, "!a"), (Terms{0x417a183da74626b}));
  EXPECT_EQ(terms_in_second_column(14550, "A"), (Terms{0x4bc785bb551e60db, 0x4b5c383b54c2ffb6}));
  EXPECT_EQ(terms_in_second_column(14370, "k=>v"), (Terms{0x4179e83da745d52, 0x4b8546bbe607ebd5}));
  EXPECT_EQ(terms_in_second_column(15252, "A"), (Terms{0x6823ca0c336c66a3, 0x68924e0c33ca5a3a,
                                                       0x6822580c336b6381, 0x8504000000000000}));
  EXPECT_EQ(terms_in_second_column(15432, "1"), (Terms{0x84dff80000000001}));
  EXPECT_EQ(terms_in_second_column(15432, "(-1,0,0),(1,0,0)"), (Terms{0x85c0000000000000}));
  EXPECT_EQ(terms_in_second_column(15432, "(0,0,1)"), (Terms{0x85f0400000000001}));
  EXPECT_EQ(terms_in_second_column(15634, "{7}"), (Terms{0x6c06b5d753ee3e9c}));
}

TEST(IndexTerms, a_query_beyond_its_limits_is_weaker) {
  Terms many(kQueryLeavesMax + 1);
  std::iota(many.begin(), many.end(), 0);
  EXPECT_EQ(TermQuery::any(many).kind, TermQuery::Kind::kEverything);
  const TermQuery most = TermQuery::at_least(many.size() - 5, many);
  EXPECT_EQ(most.needed, 32u);
  EXPECT_EQ(most.parts.size(), 37u);
}

}  // namespace
}  // namespace quorate::sql
