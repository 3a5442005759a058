// The files that configure authentication.
#pragma once

#include "runtime/real/real_env.h"
#include "sql/auth/login.h"

namespace quorate::server {

// Either path may be empty. A reload that fails keeps the rules as they were.
Result<sql::AuthConfig> load_auth_files(const std::string& hba, const std::string& password_file);
// Does nothing if `directory` is empty. With `auth`, its reload covers the certificates too.
Status load_certificates(const std::string& directory, runtime::RealEnvOptions& env,
                         sql::AuthConfig* auth = nullptr);

}  // namespace quorate::server
