#include "values/search/fingerprints.h"

#include <gtest/gtest.h>
#include <unicode/uvernum.h>

namespace quorate::sql {
namespace {

// If a sample or the hash changes, or a mapping of letters.cc does, stored indexes are refused.
TEST(Fingerprints, are_zero_for_the_reference_libraries) {
  if (U_ICU_VERSION_MAJOR_NUM != 72) GTEST_SKIP() << "this system has other libraries";
  EXPECT_EQ(library_fingerprints().letters, 0u);
  EXPECT_EQ(library_fingerprints().icu_locales, 0u);
  EXPECT_EQ(library_fingerprints().stemmers, 0u);
}

}  // namespace
}  // namespace quorate::sql
