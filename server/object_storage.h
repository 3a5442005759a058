// --backup-dir and the --s3 flags: the object stores of a real node.
#pragma once

#include "objects/stores.h"

namespace quorate::server {

struct ObjectStorageFlags {
  std::string directory, endpoint, region = objects::StoresOptions().region, credentials_file;
};

// Checks the flags and reads the keys. Touches neither directory nor server, so a node starts while
// they are away. `env` is a RealEnv's.
Result<std::unique_ptr<objects::Stores>> open_object_storage(runtime::Env& env,
                                                             const ObjectStorageFlags& flags);

}  // namespace quorate::server
