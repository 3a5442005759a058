#include "base/feature.h"

#include <gtest/gtest.h>

#include <type_traits>

namespace quorate {
namespace {

constexpr auto kAfterOldest = Version(version_number(kOldestVersion) + 1);

template <Version kSince>
constexpr bool kCanBeDeclared =
    requires { typename std::integral_constant<Version, Version(Feature(kSince, ""))>; };

TEST(Feature, cannot_be_declared_once_it_is_always_active) {
  EXPECT_TRUE(kCanBeDeclared<kAfterOldest>);
  EXPECT_FALSE(kCanBeDeclared<kOldestVersion>);
}

TEST(Feature, is_refused_by_name_until_its_version_is_active) {
  constexpr Feature kExample{kAfterOldest, "an example"};
  VersionGate gate;
  gate.raise(kOldestVersion);
  gate.promise(kAfterOldest);
  EXPECT_FALSE(gate.active(kExample));
  EXPECT_TRUE(gate.may_be_active(kExample));
  EXPECT_EQ(kExample.refusal().message(),
            "an example needs cluster version " + std::to_string(version_number(kAfterOldest)));
  gate.raise(kAfterOldest);
  EXPECT_TRUE(gate.active(kExample));
}

}  // namespace
}  // namespace quorate
