// file://: an object is a file under --backup-dir.
#pragma once

#include "objects/url.h"
#include "runtime/shared_files.h"

namespace quorate::objects {

std::unique_ptr<Store> make_directory_store(runtime::SharedFiles& files, Url url);

}  // namespace quorate::objects
