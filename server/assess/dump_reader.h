// The statements of a schema: from a server through pg_dump, from an archive through pg_restore, or
// from a script, which may be gzipped. The rows of a COPY are passed over, however many they are.
#pragma once

#include <sys/types.h>
#include <zlib.h>

#include <functional>

#include "base/status.h"
#include "sql/parse/script_splitter.h"

namespace quorate::server {

using DumpStatement = sql::ScriptSplitter::Statement;

// Whether it is a COPY whose rows come next in the script.
bool rows_follow(const DumpStatement& statement);

// Whether it is a URL or a connection string, and not the name of a file.
bool names_a_server(const std::string& source);

class DumpReader {
 public:
  DumpReader() = default;
  DumpReader(const DumpReader&) = delete;
  ~DumpReader();

  // A URL or connection string, a path, or "-" for standard input.
  Status open(const std::string& source);
  // Ends at the first error of a callback. Fails if the dump is not whole.
  Status read(const std::function<Status(const DumpStatement&)>& on_statement,
              const std::function<Status(const std::string& database)>& on_connect);

 private:
  static constexpr size_t kStatementMax = size_t{256} << 20;

  Status spawn(std::vector<std::string> words);
  // Keeps the first `most` bytes. False at the end.
  bool next_line(size_t most);
  // A line that begins with a backslash. Gives the statement that it stands for, if there is one.
  Result<std::vector<DumpStatement>> read_command(
      const std::function<Status(const std::string& database)>& on_connect);
  Status skip_rows();
  Status check_end();

  gzFile file_ = nullptr;
  pid_t child_ = 0;
  std::string program_, line_;
  size_t number_ = 0;
};

}  // namespace quorate::server
