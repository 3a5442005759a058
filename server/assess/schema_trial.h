// Makes a schema on a scratch node, statement by statement, and prints what it finds.
#pragma once

#include <map>
#include <set>

#include "server/assess/dump_reader.h"
#include "server/assess/findings.h"
#include "server/assess/server_settings.h"
#include "server/client/connection.h"

namespace quorate::server {

class SchemaTrial {
 public:
  // `certificates` is a directory with the node's CA and a client certificate for `postgres`.
  SchemaTrial(const std::string& address, std::string certificates)
      : port_(address.substr(address.rfind(':') + 1)), certificates_(std::move(certificates)) {}

  // These fail only if the trial can't go on.
  Status use_database(const std::string& name);
  Status run(const DumpStatement& statement);
  // Also tries the server's settings, unless the source was a dump, and the application's statements,
  // in the database that was used last. Returns the number of refusals.
  Result<size_t> finish(const std::optional<std::vector<ServerSetting>>& settings,
                        std::span<const DumpStatement> queries);

 private:
  Status connect(const std::string& database);
  PqResult ask(const std::string& sql);
  // Makes the role that the error misses: a dump of one database has none.
  bool make_missing_role(const Status& error);
  Status try_statement(const std::string& sql);
  Status try_and_undo(const DumpStatement& statement);
  Status try_beside_schema(const DumpStatement& statement, const std::string& object);
  void note_untried(std::string_view why, const DumpStatement& statement);
  void report_untried();
  void report(const std::string& object, const Status& error, std::string_view sql);
  void report(const Difference& difference, const std::vector<std::string>& objects);
  Status check_routines();
  Status refused_call(std::string_view body);
  Status list_differences();
  Status keep_settings(const std::optional<std::vector<ServerSetting>>& settings);
  Status try_query(const DumpStatement& query);
  Status check_queries(std::span<const DumpStatement> queries);

  const std::string port_, certificates_;
  PqConnection connection_{nullptr, PQfinish};
  std::set<std::string> databases_;
  std::string last_database_;
  std::set<std::string> missing_;        // the names in the titles of failed CREATE statements
  std::map<std::string, Status> calls_;  // by the function's name
  // By shape, for statements that define nothing: why they count as untried, or empty.
  std::map<std::string, std::string_view> shapes_;
  std::map<std::string_view, std::map<std::string, size_t>> untried_;  // by reason and first word
  size_t definitions_ = 0, refused_ = 0, blocked_ = 0, different_ = 0;
};

}  // namespace quorate::server
