// A workload's statement as a driver would send it: prepared, with its integers as parameters.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"

namespace quorate::check {

class PreparedText {
 public:
  explicit PreparedText(std::string_view statement);

  const std::string& text() const { return text_; }
  // Close and Parse: an earlier try that failed may have taken the name.
  Bytes prepare(const std::string& name) const;
  // Bind, Describe, Execute and Sync.
  Bytes execute(const std::string& name) const;

 private:
  std::string text_;
  std::vector<std::string> values_;
};

}  // namespace quorate::check
