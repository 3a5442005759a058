#include "replication/decode/plugin.h"

#include "values/types/text_io.h"

namespace quorate::replication {

std::optional<bool> plugin_flag(const std::optional<std::string>& value) {
  if (!value) return true;
  const Result<sql::Datum> read = sql::input_text(sql::Type{sql::oid::kBool}, *value, {});
  return read.ok() ? std::optional(read->as_bool()) : std::nullopt;
}

}  // namespace quorate::replication
