// quorate.raft_log() and quorate.range_of().
#include <fmt/format.h>

#include "range/interleaving.h"
#include "sql/catalog/database_catalog.h"
#include "sql/catalog/row_codec.h"
#include "sql/monitor/consensus_info.h"
#include "sql/monitor/wording.h"
#include "sql/services/functions.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"
#include "values/types/record.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {
namespace {

constexpr size_t kLogRowsMax = 1000;

std::string entry_text(const range::EntrySummary& entry, const RowNames& names) {
  constexpr std::string_view kVerbs[] = {"UPSERT", "INSERT", "UPDATE", "DELETE", "LOCK"};
  std::string out = entry.note;
  if (!entry.split_key.empty()) out += " at " + names.row(entry.split_key);
  for (const range::RowChange& change : entry.changes) {
    const std::string columns = names.columns(change.key, change.slots);
    out += fmt::format("{}{} {}{}{}", out.empty() ? "" : "; ",
                       kVerbs[static_cast<size_t>(change.kind)], names.row(change.key),
                       columns.empty() ? "" : ": ", columns);
  }
  if (entry.more_changes > 0) out += fmt::format("; and {} more", entry.more_changes);
  return out;
}

struct MergedEntry {
  const range::EntrySummary* entry = nullptr;
  bool committed = false;
  std::set<NodeId> holders;
};

// Replicas may disagree about an index until it is committed: then each term has its row.
std::map<std::pair<LogIndex, Term>, MergedEntry> merge_logs(std::vector<range::ReplicaLog>& logs) {
  // The longest log knows most about the rows' previous versions.
  std::stable_sort(logs.begin(), logs.end(), [](const auto& a, const auto& b) {
    return a.entries.size() > b.entries.size();
  });
  std::map<std::pair<LogIndex, Term>, MergedEntry> merged;
  for (const range::ReplicaLog& log : logs) {
    for (const range::EntrySummary& entry : log.entries) {
      MergedEntry& m = merged[{entry.index, entry.term}];
      if (m.entry == nullptr) m.entry = &entry;
      m.committed |= entry.index <= log.committed;
      if (entry.index <= log.durable) m.holders.insert(log.node);
    }
  }
  while (merged.size() > kLogRowsMax) merged.erase(merged.begin());
  // A replica also has the committed entries before those that it has listed.
  for (auto& [position, m] : merged) {
    for (const range::ReplicaLog& log : logs) {
      const bool before = log.entries.empty() || position.first < log.entries[0].index;
      if (m.committed && before && position.first <= log.committed) m.holders.insert(log.node);
    }
  }
  return merged;
}

constexpr OutColumn kRaftLogColumns[] = {
    {"term", oid::kInt8},        {"index", oid::kInt8},
    {"kind", oid::kText},        {"description", oid::kText},
    {"committed", oid::kBool},   {"replicas", oid::kInt8Array},
    {"transaction", oid::kText}, {"proposed_at", oid::kTimestamptz},
    {"bytes", oid::kInt8}};

// The values of all rows as one record.
Datum log_record(const SessionContext& session, std::vector<range::ReplicaLog>& logs,
                 const RowNames& names) {
  constexpr Oid kBigintArray = 1016;
  std::vector<Oid> types;
  std::vector<Datum> values;
  const auto add = [&](Oid type, Datum value) {
    types.push_back(type);
    values.push_back(std::move(value));
  };
  const auto number = [](uint64_t n) { return Datum::of_int(static_cast<int64_t>(n)); };
  for (const auto& [position, m] : merge_logs(logs)) {
    const range::EntrySummary& e = *m.entry;
    std::vector<Datum> holders;
    for (NodeId node : m.holders) holders.push_back(number(node.value));
    add(oid::kInt8, number(e.term.value));
    add(oid::kInt8, number(e.index.value));
    add(oid::kText, Datum::of_bytes(e.kind));
    add(oid::kText, Datum::of_bytes(entry_text(e, names)));
    add(oid::kBool, Datum::of_bool(m.committed));
    add(kBigintArray, Array::of(oid::kInt8, std::move(holders)).to_datum());
    add(oid::kText, e.txn ? Datum::of_bytes(e.txn.to_string()) : Datum::null());
    add(oid::kInt8, e.proposed ? Datum::of_int(session.time_of(e.proposed)) : Datum::null());
    add(oid::kInt8, number(e.bytes));
  }
  return make_record(types, values);
}

Result<Bytes> primary_key_from(const TablePtr& table, std::span<const Datum> texts,
                               const IoContext& io) {
  if (table->primary_key() == nullptr)
    return failed_precondition("table \"" + table->name + "\" has no primary key");
  if (table->hidden_rowid)
    return failed_precondition("table \"" + table->name + "\" is not stored by its primary key");
  const std::vector<IndexColumn>& columns = table->indexes[0].columns;
  if (texts.size() != columns.size())
    return invalid_argument(fmt::format("the primary key of table \"{}\" has {}, not {}",
                                        table->name, counted_text(columns.size(), "column"),
                                        texts.size()));
  const TypeScope scope(io);
  std::vector<Datum> values(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    const Type type = table->column(columns[i].column)->type;
    ASSIGN_OR_RETURN(values[i], input_text(type, texts[i].as_bytes(), io));
  }
  Bytes key;
  RETURN_IF_ERROR(RowCodec::create(table)->encode_prefix(0, values, &key));
  return range::keys::stored_key(key);
}

runtime::Task<Result<Datum>> read_raft_log(SessionContext* session, int64_t id) {
  const RangeId range(static_cast<uint64_t>(id));
  std::vector<range::ReplicaLog> logs =
      co_await session->node.server->consensus()->logs(range, session->cancel);
  CO_RETURN_IF_ERROR(session->cancel.status());
  if (logs.empty())
    co_return invalid_argument(fmt::format("range {} does not exist on any node that answers", id));
  co_return log_record(*session, logs,
                       RowNames(session->present(), session->rights(), session->eval.io));
}

RowsResult raft_log(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  if (session.node.server->consensus() == nullptr)
    return unimplemented("quorate.raft_log() on this server");
  if (!session.rights().superuser()) return denied("permission denied for function raft_log");
  ASSIGN_OR_RETURN(const Datum all, session.await(read_raft_log(&session, args[0].as_int())));
  std::vector<Datum> values;
  for (const RecordField& field : open_record(all)) values.push_back(field.value.own());
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(std::move(values), std::size(kRaftLogColumns)));
}

runtime::Task<Result<Datum>> find_range(SessionContext* session, Bytes key) {
  CO_ASSIGN_OR_RETURN(const RangeId found,
                      co_await session->node.server->consensus()->range_of(key, session->cancel));
  CO_RETURN_IF_ERROR(session->cancel.status());
  co_return Datum::of_int(static_cast<int64_t>(found.value));
}

// The key's values are given as text.
Result<Datum> range_of_texts(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  if (session.node.server->consensus() == nullptr)
    return unimplemented("quorate.range_of() on this server");
  const auto relation = static_cast<Oid>(args[0].as_int());
  const TablePtr table =
      DatabaseCatalog(*session.present(), session.state.database).table(relation);
  if (table == nullptr || table->view || table->composite || table->partition_key)
    return invalid_argument("quorate.range_of() needs a table that stores rows",
                            sqlstate::kWrongObjectType);
  RETURN_IF_ERROR(session.require(relation, privilege::kSelect));
  // A search would find the key at which a range begins, which may be that of a hidden row.
  if (session.rights().is_under_policies(*session.present(), table))
    return denied("quorate.range_of() is not allowed under the row-level security of table " +
                  table->name);
  ASSIGN_OR_RETURN(Bytes key, primary_key_from(table, args.subspan(1), session.eval.io));
  return session.await(find_range(&session, std::move(key)));
}

Result<Datum> range_of_row(EvalContext& context, Args args) {
  std::vector<Datum> texts{args[0]};
  for (size_t i = 1; i < args.size(); ++i)
    texts.push_back(Datum::of_bytes(to_text(context.arg_types[i], args[i], context.io)));
  return call_in_session<range_of_texts, false>(context, texts);
}

constexpr FunctionInfo kConsensusFunctions[] = {
    waiting_function<raft_log>(13855, "quorate.raft_log", oid::kRecord, {oid::kInt8},
                               {.columns = kRaftLogColumns}),
    {.oid = 13856,
     .name = "quorate.range_of",
     .result = oid::kInt8,
     .args = {oid::kRegclass, oid::kAny},
     .volatility = Volatility::kVolatile,
     .fn = range_of_row,
     .variadic = oid::kAny,
     .wants_types = true,
     .waits = true},
};

}  // namespace

std::span<const FunctionInfo> consensus_functions() { return kConsensusFunctions; }

}  // namespace quorate::sql
