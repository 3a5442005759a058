#include "base/feature.h"

#include <gtest/gtest.h>

#include <type_traits>

#include "base/proto_codec.h"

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

constexpr Feature kLaterField{kAfterOldest, "a later field"};

struct WithLaterField {
  uint64_t early = 0, later = 0;
  template <class A>
  void serialize(A& a) {
    a(early, proto::since(kLaterField, later));
  }
};

TEST(Feature, has_fields_that_an_older_binary_refuses) {
  WithLaterField message{1, 0};
  EXPECT_TRUE(proto::decode(proto::encode(message), message, kOldestVersion).ok());
  EXPECT_FALSE(proto::decode(proto::encode(WithLaterField{1, 2}), message, kOldestVersion).ok());
  EXPECT_TRUE(proto::decode(proto::encode(WithLaterField{1, 2}), message, kLaterField).ok());
  EXPECT_EQ(message.later, 2u);
}

}  // namespace
}  // namespace quorate
