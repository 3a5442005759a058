// Making a cluster's CA and the certificates that it signs. Keys are ECDSA P-256 with mode 0600.
// No file is ever overwritten.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"

namespace quorate::server {

struct CertificateRequest {
  enum class Kind : uint8_t { kCa, kNode, kClient };
  Kind kind = Kind::kCa;
  std::string directory;
  std::string ca_directory;        // with ca.crt and ca.key; empty: `directory`
  std::vector<std::string> hosts;  // of a node: names and addresses
  std::string user;                // of a client
  int days = 0;                    // 0: ten years for a CA, else one

  std::string stem() const;  // the path of the two files without ".crt" and ".key"
};

// Also puts ca.crt into the directory if it has none.
Status make_certificate(const CertificateRequest& request);

}  // namespace quorate::server
