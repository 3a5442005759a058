// The system's time zone files, which are data of the host like its collation tables: the same for
// every node of a process and for its whole life. That is why they are no part of a node's Env.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace quorate {

struct ZoneFile {
  std::string name;  // as the system spells it: "Europe/Berlin"
  Bytes content;     // TZif, RFC 8536
};

// By its name below /usr/share/zoneinfo, whatever its case. Nothing outside of that folder can be
// named. Blocks for a small file's time; the caller keeps what it made of it.
std::optional<ZoneFile> read_zone_file(std::string_view name);

// All names, without the copies of the whole database that systems keep beside it ("posix/…").
std::vector<std::string> zone_file_names();

}  // namespace quorate
