#include "server/assess/assess.h"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>

#include "runtime/real/signals.h"
#include "server/assess/dump_reader.h"
#include "server/assess/query_source.h"
#include "server/assess/schema_trial.h"
#include "server/auth_files.h"
#include "server/make_certificates.h"
#include "server/node_thread.h"

namespace quorate::server {
namespace {

// Other users of the machine can reach the node's ports, but not the certificates that they ask for.
Status require_certificates(const std::string& directory, NodeThread::Options* options) {
  using Kind = CertificateRequest::Kind;
  RETURN_IF_ERROR(make_certificate({.kind = Kind::kCa, .directory = directory}));
  RETURN_IF_ERROR(
      make_certificate({.kind = Kind::kNode, .directory = directory, .hosts = {"127.0.0.1"}}));
  RETURN_IF_ERROR(
      make_certificate({.kind = Kind::kClient, .directory = directory, .user = "postgres"}));
  using Rules = std::vector<sql::HbaRule>;
  ASSIGN_OR_RETURN(Rules parsed, sql::parse_hba("hostssl all postgres all cert\n"));
  const auto rules = std::make_shared<const Rules>(std::move(parsed));
  options->node.auth.rules = [rules] { return rules; };
  return load_certificates(directory, options->env, &options->node.auth);
}

Result<size_t> assess_in(const std::string& directory, DumpReader& dump,
                         const std::optional<std::vector<ServerSetting>>& settings,
                         std::span<const DumpStatement> queries) {
  NodeThread::Options options;
  options.node.subscriber.connects = false;
  options.env.data_directory = directory + "/data";
  const std::string certificates = directory + "/certs";
  RETURN_IF_ERROR(require_certificates(certificates, &options));
  options.first = options.node.kv.single = true;
  options.node.sql_listen = options.node.kv.listen = "127.0.0.1:0";
  options.node.kv.address = "127.0.0.1:1";  // its name; nobody dials it
  NodeThread node(std::move(options));
  RETURN_IF_ERROR(node.open());
  RETURN_IF_ERROR(node.started().get());

  SchemaTrial trial(node.sql_address(), certificates);
  RETURN_IF_ERROR(trial.use_database("postgres"));
  RETURN_IF_ERROR(dump.read([&](const DumpStatement& s) { return trial.run(s); },
                            [&](const std::string& name) { return trial.use_database(name); }));
  return trial.finish(settings, queries);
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
  std::optional<std::vector<ServerSetting>> settings;
  if (names_a_server(source)) {
    ASSIGN_OR_RETURN(settings, read_server_settings(source));
  }
  DumpReader dump;
  RETURN_IF_ERROR(dump.open(source));
  // These were meant for the source.
  for (const char* name :
       {"PGSERVICE", "PGOPTIONS", "PGREQUIREAUTH", "PGSSLNEGOTIATION", "PGSSLCRLDIR",
        "PGSSLCERTMODE", "PGCHANNELBINDING", "PGTARGETSESSIONATTRS"})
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
  Result<size_t> refusals = assess_in(directory, dump, settings, statements);
  remove();
  return refusals;
}

}  // namespace quorate::server
