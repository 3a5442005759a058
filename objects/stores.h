// Makes a node's Stores from its flags.
#pragma once

#include <functional>

#include "objects/credentials.h"
#include "objects/store.h"
#include "runtime/env.h"

namespace quorate::runtime {
class SharedFiles;
class TlsDialer;
}  // namespace quorate::runtime

namespace quorate::objects {

// What the pointers name outlives the Stores.
struct StoresOptions {
  runtime::SharedFiles* directory = nullptr;  // null: file:// is refused
  std::string endpoint;                       // http[s]://host[:port]; empty: s3:// is refused
  std::string region = "us-east-1";
  // Asked before each request. None: s3:// is refused.
  std::function<runtime::Task<Result<Credentials>>()> credentials;
  runtime::TlsDialer* tls = nullptr;  // for https
};

// Does nothing, and draws no random number, until a store is used.
std::unique_ptr<Stores> make_stores(runtime::Env& env, StoresOptions options);

}  // namespace quorate::objects
