// The flags of `quorate sql` and `quorate debug zip`. Inline, so that CLI11 is compiled in cli.cc only.
#pragma once

#include <CLI/CLI.hpp>

#include "server/client/client.h"

namespace quorate::server {

class ClientCommands {
 public:
  ClientCommands(CLI::App& app, const CLI::Validator& address)
      : sql_(app.add_subcommand("sql",
                                "open psql on a node, or a small prompt if there is no psql")),
        zip_(app.add_subcommand("debug", "collect facts for a bug report")
                 ->require_subcommand(1)
                 ->add_subcommand(
                     "zip", "write the cluster's state, logs, metrics and flags to an archive")) {
    for (CLI::App* command : {sql_, zip_}) {
      command
          ->add_option("--sql", flags_.nodes,
                       "SQL addresses of nodes; the first that answers is used. Default: this "
                       "machine's node")
          ->delimiter(',')
          ->allow_extra_args(false)
          ->check(address);
      command
          ->add_option("--config", flags_.config,
                       "take the address from a node's configuration file")
          ->type_name("FILE");
      command->add_option("-U,--user", flags_.user, "role")
          ->envname("PGUSER")
          ->capture_default_str();
      command->add_option("-d,--database", flags_.database, "database")
          ->envname("PGDATABASE")
          ->capture_default_str();
    }
    sql_->add_option("-c,--command", flags_.commands, "run this SQL and exit")
        ->allow_extra_args(false);
    sql_->add_option("arguments", flags_.psql_arguments, "more arguments for psql, after --");
    zip_->add_option("--rpc", flags_.rpc,
                     "RPC address of any node, for logs, metrics and flags; needed without a "
                     "quorum. Default: that of the configuration file, or those that SQL gives")
        ->check(address);
    zip_->add_option("file", archive_, "the archive; it must not exist")->required();
  }

  bool parsed() const { return sql_->parsed() || zip_->parsed(); }
  Status run(std::string certs) {
    flags_.certs = std::move(certs);
    return sql_->parsed() ? run_sql(flags_) : write_debug_zip(flags_, archive_);
  }

 private:
  CLI::App* sql_;
  CLI::App* zip_;
  ClientFlags flags_;
  std::string archive_;
};

}  // namespace quorate::server
