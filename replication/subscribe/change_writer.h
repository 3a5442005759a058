// Writes received changes in the session's open transaction.
//
// Between two truncations they are sorted by table, unless their order across tables may matter.
// Those of tables that are not subscribed are dropped, and so are those that a table's copy has.
// It is an error if such a table has taken the name of one that is subscribed.
#pragma once

#include "replication/subscribe/apply_session.h"
#include "replication/subscribe/target.h"

namespace quorate::replication {

class ChangeWriter {
 public:
  using Changes = std::span<const ReceivedChange>;

  ChangeWriter(const SubscriberContext& context, ApplySession& session,
               sql::SubscribedTables tables, sql::SubscribedNames names)
      : context_(context),
        session_(session),
        tables_(std::move(tables)),
        names_(std::move(names)) {}

  // `large`: their transaction does not fit into memory.
  runtime::Task<Status> write(Changes changes, bool large);

 private:
  struct Group {
    Target* target = nullptr;
    sql::TablePtr table;
    std::set<ChangeKind> kinds;
    std::vector<const ReceivedChange*> changes;
  };
  Result<std::vector<Group>> group(Changes changes, bool keeps_order,
                                   const sql::SessionContext& session) const;
  runtime::Task<Status> write_rows(Changes changes, bool large, sql::SessionContext* session);
  runtime::Task<Status> truncation_text(Changes changes, std::string* out,
                                        sql::SessionContext* session);

  const SubscriberContext& context_;
  ApplySession& session_;
  const sql::SubscribedTables tables_;
  const sql::SubscribedNames names_;
};

}  // namespace quorate::replication
