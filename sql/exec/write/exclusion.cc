#include "sql/exec/write/exclusion.h"

#include "sql/catalog/expression_text.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/large_value_reader.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/stored_names.h"
#include "sql/exec/operators/extent_search.h"
#include "sql/exec/routines.h"
#include "values/types/compare.h"
#include "values/types/text_io.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

constexpr size_t kSweptGroupBytesMax = 4u << 20;

std::span<const Bytes> step_of_keys(std::span<const Bytes> keys, size_t from) {
  return keys.subspan(from, std::min(keys.size() - from, kExclusionRowsInStep));
}

}  // namespace

Exclusion::Exclusion(const RowCodec& codec, const TableExpressions& expressions, size_t index,
                     EvalContext* eval, Routines* as_owner)
    : codec_(codec),
      expressions_(expressions),
      index_(index),
      eval_(eval),
      as_owner_(as_owner),
      layout_(table(), descriptor()) {}

Result<Exclusion::Row> Exclusion::row_of(Bytes key, std::span<const Datum> columns) const {
  Row out;
  out.key = std::move(key);
  const auto compute = [&]() -> Status {
    ASSIGN_OR_RETURN(out.values, expressions_.keys(index_, columns, eval_));
    return {};
  };
  RETURN_IF_ERROR(as_owner_ ? as_owner_->restricted(table().ownership.owner, compute) : compute());
  for (Datum& value : out.values) value = value.own();
  out.rivals = layout_.rivals(out.values);
  return out;
}

txn::ReadOptions Exclusion::read_options() const {
  txn::ReadOptions options;
  options.stored = codec_.stored_columns();
  options.columns = ~options.stored;
  for (const uint32_t column : expressions_.columns_read(index_))
    options.columns |= columns_behind(codec_.table(), column);
  return options;
}

runtime::Task<Result<std::vector<Exclusion::Row>>> Exclusion::read(
    txn::Transaction* txn, std::span<const Bytes> keys) const {
  std::vector<Bytes> wanted(keys.begin(), keys.end());
  const txn::ReadOptions options = read_options();
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(wanted), options));
  std::vector<Row> out(keys.size());
  std::vector<Datum> columns(codec_.row_width());
  for (size_t i = 0; i < found.size(); ++i) {
    if (!found.present(i)) continue;
    CO_RETURN_IF_ERROR(
        codec_.decode_primary(keys[i], found.value(i), expressions_.columns_read(index_), columns));
    if (range::has_references(found.value(i)))
      CO_RETURN_IF_ERROR(co_await load_large_values(txn, found.ts(i), columns));
    CO_ASSIGN_OR_RETURN(out[i], row_of(keys[i], columns));
  }
  co_return std::move(out);
}

Result<bool> Exclusion::in_conflict(const Row& a, const Row& b) const {
  if (!a.rivals || !b.rivals) return false;
  for (size_t i = 0; i < a.values.size(); ++i) {
    const IndexColumn& key = descriptor().columns[i];
    const Datum both[] = {a.values[i], b.values[i]};
    if (excludes_by_comparison(key)) {
      const bool same =
          compare(indexed_type(table(), key), key_equality(key), both[0], both[1]) == 0;
      if (same != (key.excluded_by == "=")) return false;
      continue;
    }
    const FunctionInfo* function = find_function(exclusion_operator(table(), key)->function);
    ASSIGN_OR_RETURN(const Datum holds, function->fn(*eval_, std::span(both)));
    if (holds.is_null() || !holds.as_bool()) return false;
  }
  return true;
}

runtime::Task<Result<std::optional<Exclusion::Row>>> Exclusion::find_conflict(
    txn::Transaction* txn, const Row* row, const Ignored* ignored) const {
  std::vector<ExtentProbe> probes;
  if (row->rivals) probes.push_back(*row->rivals);
  for (ExtentSearch search(table(), layout_, std::move(probes)); !search.done();) {
    CO_ASSIGN_OR_RETURN(std::vector<Bytes> keys, co_await search.next(txn));
    std::erase(keys, row->key);
    if (ignored != nullptr) std::erase_if(keys, *ignored);
    std::ranges::sort(keys);
    for (size_t from = 0; from < keys.size(); from += kExclusionRowsInStep) {
      const std::span<const Bytes> some = step_of_keys(keys, from);
      CO_ASSIGN_OR_RETURN(std::vector<Row> others, co_await read(txn, some));
      for (Row& other : others) {
        CO_ASSIGN_OR_RETURN(const bool conflicts, in_conflict(*row, other));
        if (conflicts) co_return std::optional<Row>(std::move(other));
      }
    }
  }
  co_return std::optional<Row>();
}

std::string Exclusion::key_text(const Row& row) const {
  const TypeScope types(eval_->io);
  std::string names, values;
  for (size_t i = 0; i < row.values.size(); ++i) {
    const IndexColumn& key = descriptor().columns[i];
    names += (i > 0 ? ", " : "") + index_key_text(table(), key, true);
    values +=
        (i > 0 ? ", " : "") + to_text(Type{indexed_type(table(), key)}, row.values[i], eval_->io);
  }
  return "(" + with_type_names(names) + ")=(" + values + ")";
}

Status Exclusion::violation(const std::string& schema, const Row& row, const Row& other,
                            bool is_new) const {
  const auto shown = [this](const IndexColumn& c) {
    return may_show(eval_->io, table(), c.column);
  };
  std::string detail = is_new ? "Key conflicts exist." : "Key conflicts with existing key.";
  if (std::ranges::all_of(descriptor().columns, shown))
    detail = fmt::format("Key {} conflicts with {}key {}.", key_text(row),
                         is_new ? "" : "existing ", key_text(other));
  const std::string& name = descriptor().name;
  return invalid_argument(
             fmt::format("{} exclusion constraint \"{}\"",
                         is_new ? "could not create" : "conflicting key value violates", name),
             sqlstate::kExclusionViolation)
      .with_detail(detail)
      .with_table(schema, table().name)
      .with_constraint(name);
}

ExclusionSweep::ExclusionSweep(const Exclusion& exclusion)
    : exclusion_(exclusion),
      rest_(KeySpan::prefix(index_prefix(exclusion.table(), exclusion.descriptor()))) {}

void ExclusionSweep::sweep_group() {
  std::ranges::sort(entries_, {}, [](const Entry& e) { return e.extent.low; });
  uint64_t reached = 0;
  for (size_t i = 0; i < entries_.size(); ++i) {
    const Extent own = entries_[i].extent;
    if (group_bytes_ > kSweptGroupBytesMax || (i > 0 && own.low <= reached) ||
        (i + 1 < entries_.size() && own.meets(entries_[i + 1].extent)))
      suspects_.push_back(std::move(entries_[i].row));
    reached = std::max(reached, own.high);
  }
  entries_.clear();
}

runtime::Task<Status> ExclusionSweep::read_entries(txn::Transaction* txn) {
  txn::ScanOptions options;
  options.span = rest_;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->scan(std::move(options), &rest_));
  const Bytes primary = primary_prefix(exclusion_.table());
  for (size_t i = 0; i < found.size(); ++i) {
    CO_ASSIGN_OR_RETURN(ExtentIndex::Claim claim, exclusion_.layout().claim_of(found.value(i)));
    CO_ASSIGN_OR_RETURN(const BytesView columns, exclusion_.layout().primary_columns(found.key(i)));
    if (claim.group != group_) {
      sweep_group();
      group_ = std::move(claim.group);
      group_bytes_ = 0;
    }
    entries_.push_back({claim.lock.sides[0], Bytes(primary).append(columns)});
    group_bytes_ += sizeof(Entry) + entries_.back().row.size();
  }
  if (rest_.empty() || group_bytes_ > kSweptGroupBytesMax) sweep_group();
  std::ranges::sort(suspects_);
  co_return Status();
}

runtime::Task<Result<ExclusionSweep::Conflicts>> ExclusionSweep::next(txn::Transaction* txn) {
  Conflicts out;
  if (suspects_.empty()) CO_RETURN_IF_ERROR(co_await read_entries(txn));
  if (suspects_.empty()) co_return std::move(out);
  const std::span<const Bytes> keys = step_of_keys(suspects_, searched_);
  CO_ASSIGN_OR_RETURN(std::vector<Exclusion::Row> rows, co_await exclusion_.read(txn, keys));
  for (Exclusion::Row& row : rows) {
    CO_ASSIGN_OR_RETURN(auto other, co_await exclusion_.find_conflict(txn, &row));
    if (other) out.emplace_back(std::move(row), std::move(*other));
  }
  searched_ = (searched_ + keys.size()) % suspects_.size();
  if (searched_ == 0) suspects_.clear();
  co_return std::move(out);
}

}  // namespace quorate::sql
