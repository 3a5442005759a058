// Something new on disk or between nodes, which waits for a cluster version
// (docs/dev/versions.md#rules-for-a-change). It is declared beside its code, and every check names it:
//
//   inline constexpr Feature kColumnGroups{Version::kFifthRelease, "a column group"};
//
//   if (!client.active(kColumnGroups)) return kColumnGroups.refusal();
//
// When kOldestVersion reaches its version, the declaration no longer compiles. Delete it then, and
// the compiler lists each check whose other branch can go.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "base/version.h"

namespace quorate {

class Feature {
 public:
  // `name` is the subject of the refusal's sentence.
  consteval Feature(Version since, std::string_view name) : since_(since), name_(name) {
    if (since <= kOldestVersion) is_always_active_now_so_delete_it_and_its_checks();
  }

  // For VersionGate, txn::Client::active() and proto::since().
  constexpr operator Version() const { return since_; }  // NOLINT(google-explicit-constructor)

  // The error for a user who asks for the feature before its version is active.
  Status refusal() const {
    const std::string number = std::to_string(version_number(since_));
    return failed_precondition(std::string(name_) + " needs cluster version " + number,
                               sqlstate::kFeatureNotSupported)
        .with_hint("Finalize the upgrade: `quorate cluster version --finalize`.");
  }

 private:
  // Not constexpr, so a call is a compile error that shows this name.
  static void is_always_active_now_so_delete_it_and_its_checks() {}

  Version since_;
  std::string_view name_;
};

}  // namespace quorate
