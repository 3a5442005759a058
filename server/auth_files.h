// The files that configure authentication.
#pragma once

#include "sql/session/auth/login.h"

namespace quorate::server {

// Either path may be empty. A reload that fails keeps the rules as they were.
Result<sql::AuthConfig> load_auth_files(const std::string& hba, const std::string& password_file);

}  // namespace quorate::server
