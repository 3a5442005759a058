// `quorate inspect`: messages and stored records as text, by libprotobuf and the .proto files.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::server {

// All .proto files as a FileDescriptorSet, made by the build.
extern const BytesView kContract;

// One line for each field and enum value: "Entry 2 uint64 index".
std::string list_contract();
// `stored`: the bytes are a record in the layout of base/archive.h.
Result<std::string> inspect_message(const std::string& type, BytesView bytes, bool stored);
// Identity, cluster version and store format. Only reads, so the node may be running.
Result<std::string> inspect_directory(const std::string& directory);

}  // namespace quorate::server
