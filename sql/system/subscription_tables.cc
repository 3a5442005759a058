// pg_subscription and its views.
#include "sql/catalog/subscription.h"
#include "sql/jobs/subscription_state.h"
#include "sql/system/access/access.h"
#include "sql/system/replication_slots.h"
#include "sql/system/rows.h"
#include "sql/system/session_lists.h"

namespace quorate::sql::system {
namespace {

Datum position_or_null(uint64_t lsn) { return lsn != 0 ? lsn_value(lsn) : null(); }

void add_subscription(const SystemTableContext& context, const SubscriptionDescriptor& s,
                      const SubscriptionState& state, Rows* out) {
  std::vector<Datum> publications;
  for (const std::string& name : s.publications) publications.push_back(text(name));
  out->add({num(s.oid), num(s.parent), lsn_value(state.skip_lsn), text(s.name),
            num(s.ownership.owner), flag(state.job != 0), flag(s.binary), flag(false), letter('d'),
            flag(s.disable_on_error), text(rights_of(context.eval).superuser() ? s.connection : ""),
            state.slot.empty() ? null() : text(state.slot), text(s.synchronous_commit),
            Array::of(oid::kText, std::move(publications), 1).to_datum()});
}

void add_subscription_worker(const SystemTableContext&, const SubscriptionDescriptor& s,
                             const SubscriptionState& state, Rows* out) {
  const bool runs = state.job != 0 && state.pid != 0;
  const auto shown = [runs](int64_t value) { return runs && value != 0 ? num(value) : null(); };
  const Datum position = position_or_null(runs ? state.position : 0);
  out->add({num(s.oid), text(s.name), shown(state.pid), shown(state.copying), position,
            shown(state.sent), shown(state.received), position, shown(state.sent)});
}

void add_subscription_errors(const SystemTableContext&, const SubscriptionDescriptor& s,
                             const SubscriptionState& state, Rows* out) {
  out->add({num(s.oid), text(s.name), num(static_cast<int64_t>(state.apply_errors)),
            num(static_cast<int64_t>(state.copy_errors)), null()});
}

template <auto kAdd>
runtime::Task<Status> fill_by_subscription(SystemTableContext context, Rows* out) {
  const std::vector<SubscriptionPtr> all = subscriptions_in(*context.catalog, 0);
  if (context.session == nullptr || all.empty()) co_return Status();
  const auto txn = context.session->state_reader();
  for (const SubscriptionPtr& s : all) {
    const SubscriptionRows rows(txn.get(), s->oid);
    CO_ASSIGN_OR_RETURN(const SubscriptionState state, co_await rows.read());
    kAdd(context, *s, state, out);
  }
  co_return Status();
}

char subscribed_table_state(const SubscribedTable& table, const SubscriptionState& state) {
  if (table.needs_copy) return state.pid != 0 && state.copying == table.table ? 'd' : 'i';
  return state.position < table.copied_at ? 's' : 'r';
}

runtime::Task<Status> fill_subscribed_tables(SystemTableContext context, Rows* out) {
  const std::vector<SubscriptionPtr> all = subscriptions_in(*context.catalog, context.database);
  if (context.session == nullptr || all.empty()) co_return Status();
  const auto txn = context.session->state_reader();
  for (const SubscriptionPtr& s : all) {
    const SubscriptionRows rows(txn.get(), s->oid);
    CO_ASSIGN_OR_RETURN(const SubscriptionState state, co_await rows.read());
    CO_ASSIGN_OR_RETURN(const SubscribedTables tables, co_await rows.tables());
    for (const auto& entry : tables)
      if (const SubscribedTable& t = entry.second; context.catalog->table(t.table) != nullptr)
        out->add({num(s->oid), num(t.table), letter(subscribed_table_state(t, state)),
                  position_or_null(t.copied_at)});
  }
  co_return Status();
}

constexpr SystemRelation kSubscriptionTables[] = {
    {kPgCatalog, kSubscriptionClass, "pg_subscription", 'r',
     "oid oid!, subdbid oid!, subskiplsn pg_lsn!, subname name!, subowner oid!, "
     "subenabled bool!, subbinary bool!, substream bool!, subtwophasestate char!, "
     "subdisableonerr bool!, subconninfo text!, subslotname name, subsynccommit text!, "
     "subpublications _text!",
     nullptr, fill_by_subscription<add_subscription>},
    {kPgCatalog, 6102, "pg_subscription_rel", 'r',
     "srsubid oid!, srrelid oid!, srsubstate char!, srsublsn pg_lsn", nullptr,
     fill_subscribed_tables},
    {kPgCatalog, 12220, "pg_stat_subscription", 'v',
     "subid oid, subname name, pid int4, relid oid, received_lsn pg_lsn, last_msg_send_time "
     "timestamptz, last_msg_receipt_time timestamptz, latest_end_lsn pg_lsn, latest_end_time "
     "timestamptz",
     nullptr, fill_by_subscription<add_subscription_worker>},
    {kPgCatalog, 12221, "pg_stat_subscription_stats", 'v',
     "subid oid, subname name, apply_error_count int8, sync_error_count int8, stats_reset "
     "timestamptz",
     nullptr, fill_by_subscription<add_subscription_errors>},
};

}  // namespace

std::span<const SystemRelation> subscription_tables() { return kSubscriptionTables; }

}  // namespace quorate::sql::system
