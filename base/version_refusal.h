// What a user hears of a feature whose cluster version is not active yet.
#pragma once

#include "base/status.h"
#include "base/version.h"

namespace quorate {

inline Status refused_before(Version version, std::string_view feature) {
  const std::string number = std::to_string(version_number(version));
  return failed_precondition(std::string(feature) + " needs cluster version " + number,
                             sqlstate::kFeatureNotSupported)
      .with_hint("Finalize the upgrade: `quorate cluster version --finalize`.");
}

}  // namespace quorate
