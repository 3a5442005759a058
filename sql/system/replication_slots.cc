// pg_replication_slots and pg_stat_replication, of the whole cluster.
#include "sql/system/replication_slots.h"

#include "base/ordered_encoding.h"
#include "sql/system/access/access.h"
#include "sql/system/rows.h"
#include "sql/system/session_lists.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"
#include "values/types/time/interval.h"
#include "values/types/type_ops.h"

namespace quorate::sql {

Datum lsn_value(uint64_t lsn) {
  Bytes bytes;
  put_ordered_u64(lsn, bytes);
  return Datum::of_bytes(bytes);
}

uint64_t lsn_number(const Datum& value) {
  BytesView bytes = value.as_bytes();
  uint64_t lsn = 0;
  return take_ordered_u64(bytes, lsn) ? lsn : 0;
}

namespace system {
namespace {

constexpr int64_t kRestartLsnLeadMicros = 1000;  // the LSNs of four million changes

runtime::Task<Status> fill_replication_slots(SystemTableContext context, Rows* out) {
  if (context.session == nullptr) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto slots, co_await context.session->replication_slots());
  for (const ReplicationSlot& s : slots) {
    const DatabaseDescriptor* database = database_by_oid(*context.catalog, s.database);
    const Datum position = lsn_value(s.position.packed);
    // Consumers check that it lies below the LSN of the last change that they have stored.
    const Datum restart = lsn_value(s.position.add_micros(-kRestartLsnLeadMicros).packed);
    out->add({text(s.name), text(s.plugin), text("logical"), num(s.database),
              database != nullptr ? text(database->name) : null(), flag(s.temporary),
              flag(s.holder.has_value()), s.holder ? num(s.holder->pid) : null(), null(), null(),
              s.lost.empty() ? restart : null(), position,
              text(s.lost.empty() ? "reserved" : "lost"), null(), flag(false)});
  }
  co_return Status();
}

void add_slot_stream(const SystemTableContext& context, int32_t pid, const SlotStream& s,
                     bool visible, Rows* out) {
  const auto lsn = [](uint64_t v) { return v == 0 ? null() : lsn_value(v); };
  // The age of that position when the client reported it.
  const auto lag = [&](uint64_t v) {
    const int64_t age = s.replied - context.session->time_of(Timestamp(v));
    return v == 0 ? null() : Interval{.micros = std::max<int64_t>(age, 0)}.to_datum();
  };
  std::string host = s.address;
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const Result<Datum> address = input_text(Type{oid::kInet}, host, IoContext());
  const RolePtr role = find_role(*context.catalog, s.role);
  Row row = {num(pid), num(s.role), role != nullptr ? text(role->name) : null(),
             text(s.application)};
  for (const Datum& value :
       {address.ok() ? *address : null(), null(), num(s.port), num(s.started), null(),
        text(s.caught_up ? "streaming" : "catchup"), lsn(s.sent), lsn(s.written), lsn(s.flushed),
        lsn(s.replayed), lag(s.written), lag(s.flushed), lag(s.replayed), num(0), text("async"),
        s.replied == 0 ? null() : num(s.replied)})
    row.push_back(visible ? value : null());
  out->add_row(std::move(row));
}

runtime::Task<Status> fill_stat_replication(SystemTableContext context, Rows* out) {
  if (context.session == nullptr) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto slots, co_await context.session->replication_slots());
  const bool visible = rights_of(context.eval).acts_as(kReadAllStatsRole);
  for (const ReplicationSlot& s : slots) {
    if (s.holder && s.holder->stream)
      add_slot_stream(context, s.holder->pid, *s.holder->stream, visible, out);
  }
  co_return Status();
}

constexpr SystemRelation kSlotTables[] = {
    {kPgCatalog, 12039, "pg_stat_replication", 'v',
     "pid int4, usesysid oid, usename name, application_name text, client_addr inet, "
     "client_hostname text, client_port int4, backend_start timestamptz, backend_xmin xid, "
     "state text, sent_lsn pg_lsn, write_lsn pg_lsn, flush_lsn pg_lsn, replay_lsn pg_lsn, "
     "write_lag interval, flush_lag interval, replay_lag interval, sync_priority int4, "
     "sync_state text, reply_time timestamptz",
     nullptr, fill_stat_replication},
    {kPgCatalog, 12042, "pg_replication_slots", 'v',
     "slot_name name, plugin name, slot_type text, datoid oid, database name, "
     "temporary bool, active bool, active_pid int4, xmin xid, catalog_xmin xid, "
     "restart_lsn pg_lsn, confirmed_flush_lsn pg_lsn, wal_status text, safe_wal_size int8, "
     "two_phase bool",
     nullptr, fill_replication_slots},
};

}  // namespace

std::span<const SystemRelation> slot_tables() { return kSlotTables; }

}  // namespace system
}  // namespace quorate::sql
