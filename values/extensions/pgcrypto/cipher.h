// Block ciphers from OpenSSL. Errors are 39000 with pgcrypto's messages.
#pragma once

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::sql::pgcrypto {

Status failure(std::string message);

struct CipherRun {
  std::string name;  // OpenSSL's: "AES-128-CBC"
  BytesView key;
  BytesView iv = {};  // cut or filled with zeros to the size of a block
  bool encrypts = true, pads = false;
};
Result<Bytes> run_cipher(const CipherRun& run, BytesView data);

// encrypt() and decrypt(). `type` is "algorithm[-mode][/pad:padding]"; 22023 if it is unknown.
// `function` names the caller in other errors.
Result<Bytes> run_named_cipher(std::string_view function, std::string_view type, BytesView key,
                               BytesView iv, BytesView data);

}  // namespace quorate::sql::pgcrypto
