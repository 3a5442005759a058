#include "replication/subscribe/change_writer.h"

#include <fmt/ranges.h>

#include "replication/subscribe/publisher.h"
#include "replication/subscribe/table_changes.h"
#include "runtime/sync.h"
#include "sql/catalog/partition.h"

namespace quorate::replication {

using runtime::Task;

// The job retries, as it does while a table is missing.
static Status target_replaced(const Target& target) {
  return unavailable(
             "logical replication target relation \"" + target.name() + "\" has been replaced",
             sqlstate::kObjectNotInPrerequisiteState)
      .with_detail(
          "Give the name back to the subscribed table, or subscribe the new one with ALTER "
          "SUBSCRIPTION ... REFRESH PUBLICATION.");
}

Result<std::vector<ChangeWriter::Group>> ChangeWriter::group(
    Changes changes, bool keeps_order, const sql::SessionContext& session) const {
  std::vector<Group> groups;
  absl::flat_hash_map<const Target*, size_t> places;
  for (const ReceivedChange& change : changes) {
    Target* const target = change.target.get();
    if (keeps_order && !places.contains(target)) places.clear();
    const auto [place, is_new] = places.try_emplace(target, groups.size());
    if (is_new) {
      ASSIGN_OR_RETURN(sql::TablePtr table, target->find_table(session));
      if (!tables_.contains(table->oid) &&
          names_.tables.contains({target->remote.schema, target->remote.name}))
        return target_replaced(*target);
      groups.push_back({target, std::move(table)});
    }
    Group& own = groups[place->second];
    const auto subscribed = tables_.find(own.table->oid);
    if (subscribed == tables_.end()) continue;
    // safety: applied-once
    if (change.commit < subscribed->second.copied_at &&
        !context_.services.client.planted.has<"copy_applied_again">())
      continue;
    own.kinds.insert(change.kind);
    own.changes.push_back(&change);
  }
  std::erase_if(groups, [](const Group& g) { return g.changes.empty(); });
  return groups;
}

Task<Status> ChangeWriter::write_rows(Changes changes, bool large, sql::SessionContext* session) {
  CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  CO_RETURN_IF_ERROR(co_await session->block.need_txn());
  CO_ASSIGN_OR_RETURN(std::vector<Group> groups, group(changes, false, *session));
  bool keeps_order = false;
  std::set<sql::Oid> written;
  for (const Group& g : groups) {
    CO_RETURN_IF_ERROR(co_await g.target->prepare(session, g.table->oid, g.kinds));
    keeps_order |= g.target->calls_routines();
    for (const sql::TablePtr& part : sql::with_partitions(
             *session->transaction.catalog, session->transaction.catalog->table(g.table->oid)))
      keeps_order |= !written.insert(part->oid).second;
  }
  if (keeps_order) {
    CO_ASSIGN_OR_RETURN(groups, group(changes, true, *session));
  }
  for (const Group& g : groups) {
    CO_RETURN_IF_ERROR(co_await g.target->prepare(session, g.table->oid, g.kinds));
    TableChanges table(context_, *session, *g.target, large && !keeps_order);
    CO_RETURN_IF_ERROR(co_await table.apply(g.changes));
    co_await runtime::yield(*context_.env.executor);
  }
  co_return Status();
}

// As in PostgreSQL it does not cascade here.
Task<Status> ChangeWriter::truncation_text(Changes changes, std::string* out,
                                           sql::SessionContext* session) {
  CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  CO_ASSIGN_OR_RETURN(const std::vector<Group> groups, group(changes, true, *session));
  if (groups.empty()) co_return Status();
  std::vector<std::string> names;
  for (const Group& g : groups) {
    const sql::TablePtr table = session->transaction.catalog->table(g.table->oid);
    names.push_back((table && !table->children.empty() ? "ONLY " : "") +
                    qualified_name({g.target->remote.schema, g.target->remote.name}));
  }
  // A table that was copied later may refer to these, and TRUNCATE would insist on it.
  if (groups.size() < changes.size())
    *out = fmt::format("DELETE FROM {}", fmt::join(names, "; DELETE FROM "));
  else
    *out = fmt::format("TRUNCATE {}{}", fmt::join(names, ", "),
                       changes[0].restarts_identity ? " RESTART IDENTITY" : "");
  co_return Status();
}

Task<Status> ChangeWriter::write(Changes changes, bool large) {
  // The publisher's statements are not ours, so a deferrable key may have duplicates between these.
  const std::string defer = "SET CONSTRAINTS ALL DEFERRED";
  CO_RETURN_IF_ERROR(co_await session_.run(defer));
  while (!changes.empty()) {
    const bool truncates = changes[0].kind == ChangeKind::kTruncate;
    const Changes some(
        changes.begin(),
        truncates ? std::ranges::find(changes.subspan(1), false, &ReceivedChange::continues)
                  : std::ranges::find(changes, ChangeKind::kTruncate, &ReceivedChange::kind));
    changes = changes.subspan(some.size());
    std::string text;
    const sql::SessionImpl::Work work = [&](sql::SessionContext* session) {
      return truncates ? truncation_text(some, &text, session)
                       : sql::on_fiber(write_rows(some, large, session));
    };
    CO_RETURN_IF_ERROR(co_await session_.run(&work));
    if (!text.empty()) CO_RETURN_IF_ERROR(co_await session_.run(text));
  }
  co_return Status();
}

}  // namespace quorate::replication
