#include "sql/system/cluster_tables.h"

#include "sql/system/access/access.h"
#include "sql/system/key_text.h"
#include "sql/system/session_lists.h"

namespace quorate::sql::system {
namespace {

runtime::Task<Status> fill_ranges(SystemTableContext context, Rows* out) {
  auto ranges = co_await context.cluster->ranges(context.cancel);
  if (!ranges.ok()) co_return ranges.status();
  const CatalogPtr catalog = catalog_of_rights(context);
  const KeyText names(*catalog, context.database, rights_of(context.eval));
  for (const RangeRow& r : *ranges)
    out->add({num(static_cast<int64_t>(r.id)), text_or_null(names.tables_in(r.span)),
              text(names.key(r.span.start)), text(names.key(r.span.end)),
              number_array(oid::kInt8, r.replicas),
              r.leaseholder == 0 ? null() : num(static_cast<int64_t>(r.leaseholder)),
              num(static_cast<int64_t>(r.term)), num(static_cast<int64_t>(r.applied_index)),
              num(static_cast<int64_t>(r.size_bytes)), num(static_cast<int64_t>(r.rows)),
              number_array(oid::kInt8, r.witnesses), number_array(oid::kInt8, r.read_replicas)});
  co_return Status();
}

runtime::Task<Status> fill_nodes(SystemTableContext context, Rows* out) {
  auto nodes = co_await context.cluster->nodes(context.cancel);
  if (!nodes.ok()) co_return nodes.status();
  for (const NodeRow& n : *nodes)
    out->add({num(static_cast<int64_t>(n.id)), text(n.address), text(n.sql_address),
              text(n.version), flag(n.alive), flag(n.draining), time_or_null(n.started_at),
              num(static_cast<int64_t>(n.ranges)), num(static_cast<int64_t>(n.leases)),
              text(n.disk_space), text_or_null(n.locality), flag(n.leaving), flag(n.allocator),
              n.busy ? Datum::of_double(*n.busy) : null(), flag(n.witness)});
  co_return Status();
}

runtime::Task<Status> fill_moves(SystemTableContext context, Rows* out) {
  auto moves = co_await context.cluster->moves(context.cancel);
  if (!moves.ok()) co_return moves.status();
  const auto node = [](uint64_t id) { return id == 0 ? null() : num(static_cast<int64_t>(id)); };
  for (const MoveRow& m : *moves)
    out->add({num(static_cast<int64_t>(m.range_id)), text(m.kind), node(m.from_node),
              node(m.to_node), text(m.state), num(static_cast<int64_t>(m.size_bytes)),
              num(static_cast<int64_t>(m.copied_bytes)), text_or_null(m.reason),
              text_or_null(m.detail), time_or_null(m.started_at), time_or_null(m.finished_at)});
  co_return Status();
}

runtime::Task<Status> fill_events(SystemTableContext context, Rows* out) {
  auto events = co_await context.cluster->events(context.cancel);
  if (!events.ok()) co_return events.status();
  for (const EventRow& e : *events)
    out->add({num(e.time), num(static_cast<int64_t>(e.node_id)),
              e.range_id == 0 ? null() : num(static_cast<int64_t>(e.range_id)), text(e.kind),
              text(e.detail)});
  co_return Status();
}

runtime::Task<Status> fill_versions(SystemTableContext context, Rows* out) {
  auto nodes = co_await context.cluster->versions(context.cancel);
  if (!nodes.ok()) co_return nodes.status();
  const auto known = [](int64_t version) { return version == 0 ? null() : num(version); };
  for (const VersionRow& n : *nodes)
    out->add({num(static_cast<int64_t>(n.node_id)), text_or_null(n.address),
              text_or_null(n.release), flag(n.alive), known(n.oldest), known(n.newest),
              known(n.promised), known(n.active), flag(n.held)});
  co_return Status();
}

runtime::Task<Status> fill_locks(SystemTableContext context, Rows* out) {
  auto locks = co_await context.cluster->locks(context.cancel);
  if (!locks.ok()) co_return locks.status();
  const CatalogPtr catalog = catalog_of_rights(context);
  const KeyText names(*catalog, context.database, rights_of(context.eval));
  for (const LockRow& l : *locks)
    out->add({num(static_cast<int64_t>(l.range_id)), text_or_null(names.table_of(l.key)),
              text(names.key(l.key)), text(l.transaction), text(l.mode), flag(l.granted),
              time_or_null(l.since)});
  co_return Status();
}

runtime::Task<Status> fill_checksums(SystemTableContext context, Rows* out) {
  auto checksums = co_await context.cluster->replica_checksums(context.cancel);
  if (!checksums.ok()) co_return checksums.status();
  for (const ChecksumRow& c : *checksums) {
    const bool known = !c.checksum.empty();
    out->add({num(static_cast<int64_t>(c.range_id)), num(static_cast<int64_t>(c.node_id)),
              num(static_cast<int64_t>(c.replica_id)),
              known ? num(static_cast<int64_t>(c.applied_index)) : null(),
              known ? num(static_cast<int64_t>(c.rows)) : null(), text_or_null(c.checksum)});
  }
  co_return Status();
}

constexpr SystemRelation kClusterTables[] = {
    {kQuorateSchema, 13900, "ranges", 'v',
     "range_id int8, table_name text, start_key text, end_key text, replicas _int8, "
     "leaseholder int8, term int8, applied_index int8, size_bytes int8, row_count int8, "
     "witnesses _int8, read_replicas _int8",
     nullptr, fill_ranges},
    {kQuorateSchema, 13901, "nodes", 'v',
     "node_id int8, address text, sql_address text, version text, is_live bool, "
     "is_draining bool, started_at timestamptz, ranges int8, leases int8, disk_space text, "
     "locality text, is_leaving bool, is_allocator bool, busy float8, is_witness bool",
     nullptr, fill_nodes},
    {kQuorateSchema, 13904, "moves", 'v',
     "range_id int8, kind text, from_node int8, to_node int8, state text, size_bytes int8, "
     "copied_bytes int8, reason text, detail text, started_at timestamptz, "
     "finished_at timestamptz",
     nullptr, fill_moves},
    {kQuorateSchema, 13950, "events", 'v',
     "time timestamptz, node_id int8, range_id int8, kind text, detail text", nullptr, fill_events},
    {kQuorateSchema, 13910, "versions", 'v',
     "node_id int8, address text, release text, is_live bool, oldest_version int8, "
     "newest_version int8, promised_version int8, active_version int8, is_held bool",
     nullptr, fill_versions},
    {kQuorateSchema, 13902, "locks", 'v',
     "range_id int8, table_name text, key text, transaction text, mode text, granted bool, "
     "since timestamptz",
     nullptr, fill_locks},
    {kQuorateSchema, 13903, "replica_checksums", 'v',
     "range_id int8, node_id int8, replica_id int8, applied_index int8, row_count int8, "
     "checksum text",
     nullptr, fill_checksums},
};

}  // namespace

std::span<const SystemRelation> cluster_tables() { return kClusterTables; }

}  // namespace quorate::sql::system
