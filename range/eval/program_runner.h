// Runs a scan's program (range/scan_program.h) on its rows.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <optional>

#include "range/row_view.h"

namespace quorate::range {

// False also where only SQL can tell.
bool fails_a_test(const std::vector<ColumnTest>& tests, BytesView value);

class ProgramRunner {
 public:
  // Of one response. Rows of further groups are returned.
  static constexpr size_t kGroupsMax = 128, kGroupKeyBytesMax = 255;

  // Adds to what `summary` holds.
  ProgramRunner(const ScanProgram& program, ScanSummary& summary);
  // False: the row must be returned, and the summary is unchanged.
  bool consume(BytesView value);

 private:
  // These give false where the row cannot be decided here.
  bool make_key();
  bool add(const PartialAggregate& aggregate, PartialValue* to) const;
  bool aggregate();
  PartialGroup* find_group();

  const ScanProgram& program_;
  ScanSummary& summary_;
  const bool only_counts_;
  absl::flat_hash_map<Bytes, size_t> groups_;  // positions in the summary
  RowView row_;
  Bytes key_;
  std::vector<PartialValue> values_;
};

}  // namespace quorate::range
