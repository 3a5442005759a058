// A publisher's table as one Relation message describes it, and the table here that has its name.
//
// Its plans are never run. Making them checks the rights and takes the table's lock, and they hold
// what StatementWrites needs.
#pragma once

#include "pgwire/client/pgoutput.h"
#include "replication/lsn.h"
#include "replication/subscribe/row_finder.h"
#include "sql/context/context.h"

namespace quorate::replication {

using ChangeKind = pgwire::pgoutput::Message::Kind;

class Target {
 public:
  explicit Target(pgwire::pgoutput::Relation relation) : remote(std::move(relation)) {}

  const pgwire::pgoutput::Relation remote;
  std::string name() const { return remote.schema + "." + remote.name; }

  // A table or column that is missing gives kUnavailable: its migration may be on its way.
  Result<sql::TablePtr> find_table(const sql::SessionContext& session) const;
  // In each transaction, before any of the calls below. `table` is what find_table() has given.
  runtime::Task<Status> prepare(sql::SessionContext* session, sql::Oid table,
                                std::set<ChangeKind> kinds);

  // Then changes must be applied one by one, in their order, each by the plan of its kind.
  bool calls_routines() const { return calls_routines_; }
  const sql::Plan& plan(ChangeKind kind) const;
  const RowFinder& finder() const { return *finder_; }
  // Of the publisher's columns.
  const std::vector<uint32_t>& positions() const { return positions_; }

 private:
  Status match_columns(sql::TablePtr table);
  std::string statement_text(ChangeKind kind) const;
  runtime::Task<Status> make_plan(sql::SessionContext* session, ChangeKind kind);

  sql::TablePtr table_;
  std::vector<uint32_t> positions_, identity_;
  std::map<ChangeKind, sql::PreparedStatement> statements_;
  bool calls_routines_ = false;
  sql::PlanRef plain_;  // of INSERT, which serves all kinds where no routine is called
  std::unique_ptr<RowFinder> finder_;
};

// An Insert, Update, Delete or Truncate that waits to be applied.
struct ReceivedChange {
  ChangeKind kind = ChangeKind::kInsert;
  Lsn commit = 0;
  std::shared_ptr<Target> target;
  Bytes data;  // the CopyData
  // A Truncate has one entry for each of its tables.
  bool continues = false, restarts_identity = false;
};

}  // namespace quorate::replication
