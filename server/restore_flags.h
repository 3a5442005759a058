// --restore-from, --restore-to and --passphrase-file.
#pragma once

#include "sql/context/backups.h"

namespace quorate::server {

struct RestoreFlags {
  std::string from, to, passphrase_file;
  Result<sql::RestoreRequest> request() const;
};

}  // namespace quorate::server
