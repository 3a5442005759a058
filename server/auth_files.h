// The files that configure authentication.
#pragma once

#include "runtime/real/real_env.h"
#include "sql/auth/login.h"

namespace quorate::node {
struct NodeOptions;
}

namespace quorate::server {

// A text of less than 1 MiB, without its byte order mark. UTF-16 is refused.
Result<std::string> read_auth_file(const std::string& path);

// Of a file that holds a secret.
Result<std::string> read_first_line(const std::string& path);
// Either path may be empty. A reload that fails keeps the rules as they were.
Status load_auth_files(const std::string& hba, const std::string& password_file,
                       node::NodeOptions* node);
// Does nothing if `directory` is empty. With `auth`, its reload covers the certificates too.
Status load_certificates(const std::string& directory, runtime::RealEnvOptions& env,
                         sql::AuthConfig* auth = nullptr);

}  // namespace quorate::server
