// Relations whose rows the server knows: quorate.*, and pg_catalog's on sessions and locks.
#pragma once

#include "sql/system/cluster_info.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

inline Datum text_or_null(const std::string& v) { return v.empty() ? null() : text(v); }
inline Datum time_or_null(int64_t micros) { return micros == 0 ? null() : num(micros); }

}  // namespace quorate::sql::system
