// The statements of an application, for `quorate assess --queries`.
#pragma once

#include <string>
#include <vector>

#include "server/assess/dump_reader.h"

namespace quorate::server {

// `source` is a file of SQL, "-" for standard input, or the URL of a database whose statements
// pg_stat_statements has recorded. Equal statements are given once.
Result<std::vector<DumpStatement>> read_queries(const std::string& source);

}  // namespace quorate::server
