#include "server/assess/assess.h"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>

#include "runtime/real/signals.h"
#include "server/assess/dump_reader.h"
#include "server/assess/query_source.h"
#include "server/assess/schema_trial.h"
#include "server/node_thread.h"

namespace quorate::server {
namespace {

Result<size_t> assess_in(const std::string& directory, DumpReader& dump,
                         std::span<const DumpStatement> queries) {
  NodeThread::Options options;
  options.node.subscriber.connects = false;
  options.env.data_directory = directory;
  options.first = options.node.kv.single = true;
  options.node.sql_listen = options.node.kv.listen = "127.0.0.1:0";
  options.node.kv.address = "127.0.0.1:1";  // its name; nobody dials it
  NodeThread node(std::move(options));
  RETURN_IF_ERROR(node.open());
  RETURN_IF_ERROR(node.started().get());

  SchemaTrial trial(node.sql_address());
  RETURN_IF_ERROR(trial.use_database("postgres"));
  RETURN_IF_ERROR(dump.read([&](const DumpStatement& s) { return trial.run(s); },
                            [&](const std::string& name) { return trial.use_database(name); }));
  return trial.finish(queries);
}

}  // namespace

Result<size_t> assess(const std::string& source, const std::string& queries) {
  std::vector<DumpStatement> statements;
  if (!queries.empty()) {
    if (queries == "-" && source == "-")
      return invalid_argument("the schema and the queries cannot both come from standard input");
    ASSIGN_OR_RETURN(statements, read_queries(queries));
    if (statements.empty()) return invalid_argument("found no query");
  }
  DumpReader dump;
  RETURN_IF_ERROR(dump.open(source));
  // These were meant for the source.
  for (const char* name : {"PGSERVICE", "PGOPTIONS", "PGREQUIREAUTH", "PGSSLNEGOTIATION",
                           "PGSSLROOTCERT", "PGCHANNELBINDING", "PGTARGETSESSIONATTRS"})
    ::unsetenv(name);

  std::error_code error;
  std::string directory = std::filesystem::temp_directory_path(error) / "quorate-assess-XXXXXX";
  if (error || ::mkdtemp(directory.data()) == nullptr)
    return unavailable("could not make a temporary directory").with_hint("Set TMPDIR.");
  const auto remove = [&directory] {
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
  };
  const runtime::Signals signals([&remove](int) {
    remove();
    std::_Exit(1);
  });
  Result<size_t> refusals = assess_in(directory, dump, statements);
  remove();
  return refusals;
}

}  // namespace quorate::server
