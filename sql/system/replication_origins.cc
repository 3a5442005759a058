// pg_replication_origin and pg_replication_origin_status.
#include "sql/system/replication_origins.h"

#include "sql/catalog/subscription.h"
#include "sql/jobs/subscription_state.h"
#include "sql/system/access/access.h"
#include "sql/system/replication_slots.h"
#include "sql/system/rows.h"
#include "sql/system/session_lists.h"

namespace quorate::sql {

using runtime::Task;

static Task<Result<ReplicationOrigin>> subscription_origin(txn::Transaction* txn, Oid oid) {
  const SubscriptionRows rows(txn, oid);
  CO_ASSIGN_OR_RETURN(const SubscriptionState state, co_await rows.read());
  ReplicationOrigin out;
  out.id = oid;
  out.name = origin_of_subscription(oid);
  out.progress.remote = state.position;
  if (state.position != 0) out.progress.local = state.version.packed;
  co_return std::move(out);
}

Task<Result<std::vector<ReplicationOrigin>>> list_origins(txn::Transaction* txn,
                                                          CatalogPtr catalog) {
  const OriginRows rows(txn);
  std::vector<ReplicationOrigin> out;
  CO_ASSIGN_OR_RETURN(const auto created, co_await rows.list());
  for (const auto& named : created) {
    CO_ASSIGN_OR_RETURN(const OriginProgress progress, co_await rows.progress(named.first));
    out.push_back({named.first, named.second, progress});
  }
  const std::vector<SubscriptionPtr> subscriptions = subscriptions_in(*catalog, 0);
  for (const SubscriptionPtr& s : subscriptions) {
    CO_ASSIGN_OR_RETURN(ReplicationOrigin origin, co_await subscription_origin(txn, s->oid));
    out.push_back(std::move(origin));
  }
  std::ranges::sort(out, {}, &ReplicationOrigin::id);
  co_return std::move(out);
}

Task<Result<ReplicationOrigin>> find_origin(txn::Transaction* txn, CatalogPtr catalog,
                                            std::string name) {
  const std::vector<SubscriptionPtr> subscriptions = subscriptions_in(*catalog, 0);
  for (const SubscriptionPtr& s : subscriptions) {
    if (origin_of_subscription(s->oid) == name) co_return co_await subscription_origin(txn, s->oid);
  }
  const OriginRows rows(txn);
  ReplicationOrigin out;
  out.name = name;
  CO_ASSIGN_OR_RETURN(out.id, co_await rows.find(name));
  if (out.id != 0) {
    CO_ASSIGN_OR_RETURN(out.progress, co_await rows.progress(out.id));
  }
  co_return std::move(out);
}

namespace system {
namespace {

template <bool kStatus>
Task<Status> fill_origins(SystemTableContext context, Rows* out) {
  if (context.session == nullptr) co_return Status();
  if (kStatus && !rights_of(context.eval).superuser())
    co_return denied("permission denied for view pg_replication_origin_status");
  const auto txn = context.session->state_reader();
  CO_ASSIGN_OR_RETURN(const auto origins, co_await list_origins(txn.get(), context.catalog));
  for (const ReplicationOrigin& o : origins) {
    if (!kStatus)
      out->add({num(o.id), text(o.name)});
    else if (o.progress.local != 0)
      out->add(
          {num(o.id), text(o.name), lsn_value(o.progress.remote), lsn_value(o.progress.local)});
  }
  co_return Status();
}

constexpr SystemRelation kOriginTables[] = {
    {kPgCatalog, 6000, "pg_replication_origin", 'r', "roident oid!, roname text!", nullptr,
     fill_origins<false>},
    {kPgCatalog, 12212, "pg_replication_origin_status", 'v',
     "local_id oid, external_id text, remote_lsn pg_lsn, local_lsn pg_lsn", nullptr,
     fill_origins<true>},
};

}  // namespace

std::span<const SystemRelation> origin_tables() { return kOriginTables; }

}  // namespace system
}  // namespace quorate::sql
