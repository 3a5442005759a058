// What the trigger function of an extension sees of its call.
#pragma once

#include <span>
#include <string>

#include "values/types/user_type.h"

namespace quorate::sql {

struct RowTrigger {
  std::string_view name, table;
  std::string_view event;  // "INSERT", "UPDATE", "DELETE" or "TRUNCATE"
  bool before = false, for_each_row = false;
  std::span<const std::string> arguments;
  RowFields columns;  // a dropped one has no name
  // The new row of a BEFORE trigger, which the function may change. Else it may be empty.
  std::span<Datum> row;
  std::span<const Datum> old_row = {}, new_row = {};  // as far as the event has them
};

}  // namespace quorate::sql
