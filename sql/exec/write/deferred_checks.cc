#include "sql/exec/write/deferred_checks.h"

#include "runtime/sync.h"
#include "sql/catalog/partition.h"
#include "sql/exec/routines.h"
#include "sql/exec/write/deferrable_keys.h"
#include "sql/exec/write/exclusion_checks.h"
#include "sql/exec/write/foreign_keys.h"
#include "sql/exec/write/referring_rows.h"
#include "values/types/record.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

constexpr size_t kRecentChecksMax = 4096;
constexpr size_t kChecksInBatch = 1024;

// A check's key in the order of `columns`. `order` is the constraint's order of those columns.
Result<std::vector<Datum>> deferred_values(BytesView key, const std::vector<uint32_t>& order,
                                           const std::vector<uint32_t>& columns) {
  std::vector<Datum> out(columns.size());
  for (uint32_t column : order) {
    uint64_t type = 0, size = 0;
    const bool whole = take_varint(key, type) && take_varint(key, size);
    CHECK(whole);
    ASSIGN_OR_RETURN(Datum value, decode_value(static_cast<Oid>(type), key.substr(0, size)));
    key.remove_prefix(size);
    for (size_t i = 0; i < columns.size(); ++i)
      if (columns[i] == column) out[i] = value.own();
  }
  return out;
}

runtime::Task<Status> check_row_nulls(ExecContext* context, const ChildStep* step,
                                      const Bytes* key) {
  std::vector<Bytes> keys(1, *key);
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await context->txn->get(std::move(keys), options));
  if (!found.present(0)) co_return Status();
  std::vector<Datum> row(step->codec->row_width());
  CO_RETURN_IF_ERROR(step->codec->decode_primary(*key, found.value(0), step->columns, row));
  co_return check_match_full(*step->child, step->schema, step->name, step->columns, row);
}

}  // namespace

void DeferredChecks::set_mode(const std::vector<Oid>& constraints, bool deferred) {
  if (constraints.empty()) modes_ = {deferred, {}};
  for (Oid oid : constraints) modes_.named[oid] = deferred;
}

bool DeferredChecks::is_deferred(const Deferral& deferral) const {
  const auto named = modes_.named.find(deferral.constraint);
  if (named != modes_.named.end()) return named->second;
  return modes_.all.value_or(deferral.deferrable == Deferrable::kInitiallyDeferred);
}

Status DeferredChecks::add(const Deferral& deferral, Side side, const TableDescriptor& table,
                           std::span<const Datum> row) {
  Bytes key;
  for (uint32_t column : deferral.columns) {
    const Oid type = table.columns[column].type.oid;
    Bytes value;
    encode_value(type, row[column], value);
    put_varint(type, key);
    put_varint(value.size(), key);
    key += value;
  }
  return add_key(deferral, side, table.oid, std::move(key));
}

Status DeferredChecks::add_key(const Deferral& deferral, Side side, Oid written, Bytes key) {
  Check check{deferral.child, deferral.constraint, written, side, 0, std::move(key)};
  if (recent_.size() >= kRecentChecksMax) recent_.clear();
  if (!recent_.emplace(check.constraint, side, check.key).second) return {};
  memory_.add(check.bytes());
  checks_.push_back(std::move(check));
  // A small transaction is not refused because others have filled the node's memory.
  return memory_.used() < limits::kShareLeast ? Status() : memory_.check();
}

Status DeferredChecks::add_trigger(const TableDescriptor& table, Oid trigger, TriggerEvent event,
                                   std::span<const Datum> rows) {
  std::vector<Oid> types;
  std::vector<Datum> values;
  for (size_t i = 0; i < rows.size(); ++i) {
    const ColumnDescriptor& c = table.columns[i % table.columns.size()];
    types.push_back(c.dropped ? oid::kInt4 : c.type.oid);
    values.push_back(c.dropped ? Datum::null() : rows[i]);
  }
  types.push_back(oid::kInt4);
  values.push_back(Datum::of_int(static_cast<int64_t>(event)));
  const Datum record = make_record(types, values);
  checks_.push_back({table.oid, trigger, table.oid, Side::kTrigger, 0, Bytes(record.as_bytes())});
  memory_.add(checks_.back().bytes());
  return memory_.used() < limits::kShareLeast ? Status() : memory_.check();
}

bool DeferredChecks::has_triggers(size_t since) const {
  return std::ranges::count(std::span(checks_).subspan(since), Side::kTrigger, &Check::side) > 0;
}

Status DeferredChecks::run_triggers(const std::vector<Oid>& constraints, const CatalogPtr& catalog,
                                    Routines* routines) {
  ++round_;
  for (size_t i = 0; i < checks_.size(); ++i) {
    Check& c = checks_[i];
    if (c.side != Side::kTrigger || c.passed_in != 0 ||
        (!constraints.empty() && std::ranges::count(constraints, c.constraint) == 0))
      continue;
    c.passed_in = round_;
    const TablePtr table = catalog->table(c.child);
    if (table == nullptr) continue;
    const auto trigger = std::ranges::find(table->triggers, c.constraint, &TriggerDescriptor::oid);
    if (trigger == table->triggers.end()) continue;
    const Datum record = Datum::of_bytes(c.key);
    std::vector<Datum> values;
    for (const RecordField& f : open_record(record)) values.push_back(f.value.own());
    const size_t width = table->columns.size();
    CHECK(values.size() == 2 * width + 1);  // a table with pending events can't be altered
    RETURN_IF_ERROR(routines->fire({table.get(),
                                    &*trigger,
                                    static_cast<TriggerEvent>(values.back().as_int()),
                                    {values.data(), width},
                                    {values.data() + width, width}},
                                   {}));
  }
  return {};
}

bool DeferredChecks::evaluates(const CatalogSnapshot& catalog) const {
  Oid last = 0;
  return std::ranges::any_of(checks_, [&](const Check& c) {
    if (c.side != Side::kUnique || std::exchange(last, c.child) == c.child) return false;
    const TablePtr table = catalog.table(c.child);
    return table != nullptr && std::ranges::any_of(table->indexes, [](const IndexDescriptor& i) {
             return i.excludes() && i.has_expressions();
           });
  });
}

bool DeferredChecks::pending_on(Oid table) const {
  return std::ranges::any_of(checks_, [&](const Check& c) {
    return c.written == table && c.side != Side::kUnique && c.passed_in == 0;
  });
}

TableUses DeferredChecks::tables_read(const CatalogSnapshot& catalog) const {
  TableUses out;
  absl::flat_hash_set<std::tuple<Oid, Side, Oid>> kinds;
  absl::flat_hash_set<Oid> tables;
  for (const Check& c : checks_) {
    if (c.passed_in != 0 || !kinds.emplace(c.constraint, c.side, c.written).second) continue;
    const TablePtr child = catalog.table(c.child);
    if (child == nullptr) continue;
    const auto fk =
        std::ranges::find(child->foreign_keys, c.constraint, &ForeignKeyDescriptor::oid);
    if (fk == child->foreign_keys.end()) continue;
    // A parent's key can come back only in the partition that it has left.
    for (const Oid end : {child->oid, c.side == Side::kParent ? c.written : fk->referenced_table})
      if (tables.insert(end).second)
        for (const TablePtr& t : with_partitions(catalog, catalog.table(end)))
          out.push_back({t->oid, TableMode::kRowShare});
  }
  normalize(&out);
  return out;
}

runtime::Task<Status> DeferredChecks::run(std::vector<Oid> constraints, const PlanContext* tables,
                                          ExecContext* context) {
  ++round_;
  recent_.clear();
  for (size_t begin = 0; begin < checks_.size(); begin += kChecksInBatch) {
    if (begin > 0) co_await runtime::yield(*context->executor);
    CO_RETURN_IF_ERROR(context->cancel.status());
    std::map<Oid, std::vector<size_t>> groups;
    for (size_t i = begin; i < std::min(begin + kChecksInBatch, checks_.size()); ++i) {
      const Check& c = checks_[i];
      if (c.passed_in == 0 &&
          (constraints.empty() || std::ranges::count(constraints, c.constraint) > 0))
        groups[c.constraint].push_back(i);
    }
    Failure failure;
    for (const auto& group : groups)
      CO_RETURN_IF_ERROR(co_await run_group(&group.second, tables, context, &failure));
    CO_RETURN_IF_ERROR(failure.error);
    for (const auto& group : groups)
      for (size_t i : group.second) checks_[i].passed_in = round_;
  }
  co_return Status();
}

runtime::Task<Status> DeferredChecks::run_unique(const std::vector<size_t>* group,
                                                 const PlanContext* tables, ExecContext* context) {
  const Check& first = checks_[group->front()];
  const TablePtr table = tables->catalog->table(first.child);
  const auto index = std::ranges::find(table->indexes, first.constraint, &IndexDescriptor::oid);
  if (index == table->indexes.end() || context->client->planted.has<"deferred_unique_unchecked">())
    co_return Status();
  std::vector<Bytes> prefixes;
  for (size_t i : *group) prefixes.push_back(checks_[i].key);
  const auto codec = tables->codec(table);
  const auto at = static_cast<size_t>(index - table->indexes.begin());
  const std::string schema = tables->catalog->schema(table->schema)->name;
  if (index->excludes()) {
    CO_ASSIGN_OR_RETURN(const auto expressions, TableExpressions::compile(table, tables->catalog));
    const Exclusion exclusion(*codec, expressions, at, context->eval);
    co_return co_await check_exclusion(context, &exclusion, &schema, std::move(prefixes));
  }
  runtime::Task<Status> check =
      check_unique_prefixes(context, codec.get(), at, schema, std::move(prefixes));
  co_return co_await check;
}

runtime::Task<Status> DeferredChecks::run_group(const std::vector<size_t>* group,
                                                const PlanContext* tables, ExecContext* context,
                                                Failure* failure) {
  // The transaction may have changed either table, or dropped the constraint.
  const Check& first = checks_[group->front()];
  const TablePtr child = tables->catalog->table(first.child);
  if (child == nullptr) co_return Status();
  if (first.side == Side::kUnique) co_return co_await run_unique(group, tables, context);
  const auto fk =
      std::ranges::find(child->foreign_keys, first.constraint, &ForeignKeyDescriptor::oid);
  if (fk == child->foreign_keys.end()) co_return Status();
  const TablePtr parent = tables->catalog->table(fk->referenced_table);
  CHECK(parent != nullptr);
  CO_ASSIGN_OR_RETURN(const ParentStep up, parent_step(*child, *fk, parent, *tables));
  const ChildStep down = child_step(*parent, child, *fk, *tables);
  const std::vector<uint32_t>& order = down.deferral.columns;
  ChildStep among_children = down;  // for values of the child's types
  among_children.conversions.clear();

  std::vector<ParentKeys> keys;
  std::vector<Bytes> wanted;
  std::vector<size_t> keyed;
  for (size_t i : *group) {
    if (checks_[i].side == Side::kNulls) {
      CO_RETURN_IF_ERROR(co_await check_row_nulls(context, &down, &checks_[i].key));
      continue;
    }
    keyed.push_back(i);
    CO_ASSIGN_OR_RETURN(const auto values,
                        deferred_values(checks_[i].key, order, up.parent_columns));
    ParentKeys& own = keys.emplace_back();
    if (checks_[i].side == Side::kChild)
      CO_RETURN_IF_ERROR(parent_keys(up, values, context->eval->io, &own));
    else
      CO_RETURN_IF_ERROR(up.codec->encode_search(up.index, values, &own.emplace_back()));
    wanted.insert(wanted.end(), own.begin(), own.end());
  }
  CO_ASSIGN_OR_RETURN(const std::vector<Bytes> found,
                      co_await find_parents(context, &up, std::move(wanted)));

  const auto exists = [&](const Bytes& key) { return std::ranges::binary_search(found, key); };
  std::vector<size_t> without_parent;
  for (size_t i = 0; i < keys.size() && keyed[i] < failure->check; ++i)
    if (std::ranges::none_of(keys[i], exists)) without_parent.push_back(keyed[i]);
  const auto search_of = [&](size_t i) {
    const bool converts = checks_[i].side == Side::kParent && !down.conversions.empty();
    return converts ? &down : &among_children;
  };
  for (std::span<const size_t> rest = without_parent; !rest.empty();) {
    const ChildStep* const search = search_of(rest[0]);
    std::vector<KeyValues> sought;
    for (const size_t i : rest.first(std::min(rest.size(), keys_per_search(*search)))) {
      if (search_of(i) != search) break;
      CO_ASSIGN_OR_RETURN(sought.emplace_back(),
                          deferred_values(checks_[i].key, order, down.parent_columns));
    }
    std::vector<KeyValues> copy = sought;
    CO_ASSIGN_OR_RETURN(const std::vector<PrimaryKeys> children,
                        co_await referring_rows(context, search, std::move(copy), 1));
    size_t first = 0;
    while (first < children.size() && children[first].empty()) ++first;
    rest = rest.subspan(first);
    if (first == children.size()) continue;
    failure->check = rest[0];
    const Check& check = checks_[rest[0]];
    if (check.side == Side::kParent) {
      CO_RETURN_IF_ERROR(
          co_await wait_for_child(context, search, &sought[first], children[first].front()));
      failure->error = still_referenced(*parent, down, sought[first], context->eval->io);
    } else {
      CO_ASSIGN_OR_RETURN(const KeyValues values,
                          deferred_values(check.key, order, up.parent_columns));
      failure->error = parent_missing(*child, down.schema, up, values, context->eval->io);
    }
    break;
  }
  co_return Status();
}

void DeferredChecks::rollback_to(const Mark& mark) {
  modes_ = mark.modes;
  recent_.clear();
  for (; checks_.size() > mark.checks; checks_.pop_back()) memory_.remove(checks_.back().bytes());
  if (round_ == mark.round) return;
  for (Check& c : checks_)
    if (c.passed_in > mark.round) c.passed_in = 0;
}

void DeferredChecks::forget_passed() {
  for (const Check& c : checks_)
    if (c.passed_in != 0) memory_.remove(c.bytes());
  std::erase_if(checks_, [](const Check& c) { return c.passed_in != 0; });
}

void DeferredChecks::forget_checks() {
  if (checks_.capacity() == 0) return;
  checks_ = std::vector<Check>();
  recent_.clear();
  memory_.remove(memory_.used());
}

}  // namespace quorate::sql
