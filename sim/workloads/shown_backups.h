// What BACKUP and SHOW BACKUPS say can be restored. Times are microseconds since 1970.
#pragma once

#include <span>

#include "check/sql_client.h"

namespace quorate::sim {

struct ShownBackup {
  std::string kind;
  int64_t from = 0, to = 0;  // they differ only for the kind "continuous"

  bool operator==(const ShownBackup&) const = default;
};
using ShownBackups = std::vector<ShownBackup>;

int64_t shown_micros(const std::string& time);
std::string shown_time(int64_t micros);

// Ordered by `to`.
ShownBackups shown_backups(const check::SqlAnswer& answer);

// The first moments that were promised and are neither listed nor expired, or nothing.
// A retention of 0 is none.
std::string broken_promise(const ShownBackups& listed, std::span<const ShownBackup> promised,
                           int64_t retention);

}  // namespace quorate::sim
