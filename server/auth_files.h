// The files that configure authentication.
#pragma once

#include "runtime/real/real_env.h"
#include "sql/auth/login.h"

namespace quorate::server {

Result<std::string> read_auth_file(const std::string& path);  // of less than 1 MiB

// Of a file that holds a secret.
Result<std::string> read_first_line(const std::string& path);
// Either path may be empty. A reload that fails keeps the rules as they were.
Result<sql::AuthConfig> load_auth_files(const std::string& hba, const std::string& password_file);
// Does nothing if `directory` is empty. With `auth`, its reload covers the certificates too.
Status load_certificates(const std::string& directory, runtime::RealEnvOptions& env,
                         sql::AuthConfig* auth = nullptr);

}  // namespace quorate::server
