#include "sql/jobs/subscription_state.h"

#include <gtest/gtest.h>

#include "sql/catalog/subscription.h"

namespace quorate::sql {

TEST(SubscriptionFormat, is_frozen) {
  using namespace std::string_literals;
  EXPECT_EQ(encode(SubscriptionState{1, 2, 3, "s", true, 4, 5, 3, 7, 4, 5, 11, 12}),
            "\1\2\3\1s\1\4\5\6\7\10\12\13\14");
  EXPECT_EQ(encode(SubscribedTable{1, 2, true, 3}), "\1\2\1\3");
  EXPECT_EQ(encode(SubscribedNames{1, {{{"s", "t"}, 2}}}), "\1\1\1s\1t\2");
  SubscriptionDescriptor d;
  d.connection = "c";
  d.publications.emplace_back("p");
  d.binary = true;
  EXPECT_TRUE(d.encoded().ends_with("\1c\1\1p\1\0\3off"s));
}

}  // namespace quorate::sql
