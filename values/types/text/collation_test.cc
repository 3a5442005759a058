#include "values/types/text/collation.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unicode/ucol.h>
#include <unicode/unistr.h>

#include <random>

#include "base/archive.h"
#include "values/types/text/combining_marks.h"

namespace quorate::sql {
namespace {

CollationRules icu_rules(std::string locale, bool deterministic = true) {
  return {CollationProvider::kIcu, std::move(locale), "", deterministic};
}

std::string times(size_t count, std::string_view piece) {
  std::string out;
  while (count-- > 0) out += piece;
  return out;
}

// Far more than the table keeps without references.
void make_many_collations() {
  for (Oid i = 0; i < 4'000; ++i) {
    const Oid own = defined_collation(20'000 + i, icu_rules(fmt::format("de-x-n{}", i))).id();
    const CollationId fields[] = {own, kCCollation};
    ASSERT_EQ(find_collation(row_collation(fields))->field(0)->id(), own);
  }
}

TEST(CollationTable, forgets_what_nothing_refers_to) {
  make_many_collations();
  EXPECT_LT(made_collations(), 8'000u) << "of 16,000";
}

TEST(CollationTable, keeps_what_is_referred_to_with_its_parts) {
  const CollationId fields[] = {CollationId(),
                                defined_collation(17'000, icu_rules("sv-x-kept")).id()};
  const CollationId row = row_collation(fields);
  const Collation* const order = order_of_collation(row);
  TextOrder of_key;
  ASSERT_TRUE(decode(encode(icu_rules("da-x-kept").order()), of_key).ok());
  const Collation* const key_order = collation_of_order(of_key);

  make_many_collations();
  EXPECT_EQ(row_collation(fields), row.id());
  EXPECT_EQ(order_of_collation(row), order);
  EXPECT_GT(order->field(1)->compare("ä", "z"), 0);
  EXPECT_EQ(collation_of_order(icu_rules("da-x-kept").order()), key_order);
  EXPECT_GT(key_order->compare("aa", "z"), 0);
}

TEST(CombiningMarks, a_long_run_is_found_wherever_it_begins) {
  for (size_t before = 0; before < 70; ++before) {
    const std::string start(before, 'a');
    EXPECT_TRUE(has_long_run_of_marks(start + times(32, "\u0301"))) << before;
    EXPECT_FALSE(has_long_run_of_marks(start + times(9, times(31, "\u0301") + "é"))) << before;
  }
}

// Keys are stored, so both ways of calling ICU must give the same bytes.
TEST(Collation, long_texts_and_runs_of_marks_get_the_keys_and_the_order_of_icu) {
  constexpr std::string_view kLetters[] = {"a", "A",      "ch",     " ",      "é",      "ệ",  "10",
                                           "I", "\ufdfa", "\u0e40", "\u0e01", "\u0fb2", "ー", "😀"};
  constexpr std::string_view kMarks[] = {"\u0301", "\u0316", "\u0306", "\u0307",
                                         "\u0f71", "\u0f72", "\u0f80", "\u0344"};
  std::mt19937 random(1);
  const auto draw = [&](const auto& pieces, size_t count) {
    std::string out;
    while (count-- > 0) out += pieces[random() % std::size(pieces)];
    return out;
  };
  for (const char* locale : {"und", "vi", "lt", "th", "ja", "cs", "fr-CA", "und-u-ks-identic",
                             "vi-u-ks-identic", "und-u-kk-kn-kc-ka-shifted", "el-u-ks-level1"}) {
    const Collation& own = defined_collation(17'001, icu_rules(locale, false));
    UErrorCode error = U_ZERO_ERROR;
    const icu::LocalUCollatorPointer plain(ucol_open(locale, &error));
    const auto key_of = [&](const std::string& text) {
      const auto wide = icu::UnicodeString::fromUTF8(text);
      Bytes key(100 * text.size(), '\0');
      key.resize(ucol_getSortKey(plain.getAlias(), wide.getBuffer(), wide.length(),
                                 reinterpret_cast<uint8_t*>(key.data()),
                                 static_cast<int32_t>(key.size())));
      return key;
    };
    for (int i = 0; i < 60; ++i) {
      const std::string start = draw(kLetters, i % 10 == 0 ? 4'000 : 3);
      const size_t marks = i % 10 == 0 ? 2 : 40;
      const std::string a = start + draw(kMarks, marks) + draw(kLetters, i % 3);
      const std::string b = start + draw(kMarks, marks) + draw(kLetters, i % 3);
      Bytes key;
      own.append_sort_key(a, key);
      ASSERT_TRUE(key == key_of(a)) << locale << " " << i;
      ASSERT_EQ(own.compare(a, b), std::clamp(key.compare(key_of(b)), -1, 1)) << locale << " " << i;
    }
  }
}

}  // namespace
}  // namespace quorate::sql
