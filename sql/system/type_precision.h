// What a type says of its length and precision, for information_schema.
#pragma once

#include "sql/system/rows.h"

namespace quorate::sql::system {

struct Precision {
  Datum length, octets, precision, radix, scale, datetime, interval;
};

Precision precision_of(Type type);

}  // namespace quorate::sql::system
