#include "sql/schema/index_entries.h"

#include "range/keys.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/large_value_reader.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/routines.h"

namespace quorate::sql {

IndexEntries::IndexEntries(std::shared_ptr<const BackfillJob> job)
    : job_(std::move(job)), codec_(RowCodec::create(job_->to)), decoded_(codec_->row_width()) {
  const auto is_read_by = [this](size_t index, uint32_t column) {
    return std::ranges::binary_search(job_->expressions.columns_read(index), column);
  };
  for (uint32_t column = 0; column < codec_->row_width(); ++column) {
    const auto needs = [&](size_t index) {
      return index == 0 || is_read_by(0, column) || is_read_by(index, column);
    };
    if (std::ranges::any_of(job_->indexes, needs)) columns_needed_.push_back(column);
  }
  const auto computes = [this](size_t i) { return job_->to->indexes[i].has_expressions(); };
  if (context()->session != nullptr && std::ranges::any_of(job_->indexes, computes))
    routines_ = dynamic_cast<Routines*>(context()->session->routines);
}

// Index expressions run as the table's owner. All others run as the caller, as in PostgreSQL.
Status IndexEntries::add(std::span<const Datum> row, std::vector<Entry>* out) const {
  if (routines_ == nullptr) return collect(row, out);
  return routines_->restricted(job_->to->ownership.owner, [&] { return collect(row, out); });
}

runtime::Task<Status> IndexEntries::add_stored(txn::Transaction* txn, const range::RowSet* rows,
                                               size_t i, std::vector<Entry>* out) const {
  CO_RETURN_IF_ERROR(
      codec_->decode_primary(rows->key(i), rows->value(i), columns_needed_, decoded_));
  if (range::has_references(rows->value(i)))
    CO_RETURN_IF_ERROR(co_await load_large_values(txn, rows->ts(i), decoded_));
  co_return add(decoded_, out);
}

runtime::Task<Result<std::map<Bytes, Bytes>>> IndexEntries::by_key(txn::Transaction* txn,
                                                                   const range::RowSet* rows,
                                                                   size_t i) const {
  std::vector<Entry> entries;
  CO_RETURN_IF_ERROR(co_await add_stored(txn, rows, i, &entries));
  std::map<Bytes, Bytes> out;
  for (Entry& e : entries) out.emplace(std::move(e.key), std::move(e.value));
  co_return std::move(out);
}

Status IndexEntries::collect(std::span<const Datum> row, std::vector<Entry>* out) const {
  const auto fitting = row.subspan(0, codec_->row_width());
  for (size_t index : job_->indexes) {
    if (is_gin(job_->to->indexes[index])) {
      RETURN_IF_ERROR(collect_terms(index, fitting, out));
      continue;
    }
    Entry e;
    e.is_row = index == 0;
    if (e.is_row) {
      RETURN_IF_ERROR(codec_->encode_primary(fitting, &e.key, &e.value));
    } else {
      ASSIGN_OR_RETURN(const auto made, job_->expressions.encode(*codec_, index, fitting, context(),
                                                                 &e.key, &e.value));
      if (made == TableExpressions::Entry::kNone) continue;
    }
    e.unique = job_->to->indexes[index].unique || index == 0;
    out->push_back(std::move(e));
  }
  return {};
}

Status IndexEntries::collect_terms(size_t index, std::span<const Datum> row,
                                   std::vector<Entry>* out) const {
  ASSIGN_OR_RETURN(const GinTerms terms, job_->expressions.terms(*job_->to, index, row, context()));
  Bytes primary;
  RETURN_IF_ERROR(codec_->encode_primary_key(row, &primary));
  for (uint64_t term : terms) {
    ASSIGN_OR_RETURN(Bytes key, gin_key(*job_->to, index, term, primary));
    out->push_back({std::move(key), Bytes(kGinValue), false});
  }
  return {};
}

Status IndexEntries::duplicate(BytesView key, BytesView value) const {
  const TableDescriptor& table = *job_->to;
  TableId storage;
  IndexId id;
  BytesView rest;
  CHECK(range::keys::parse_table_key(key, storage, id, rest));
  size_t index = 0;
  while (index < table.indexes.size() && table.indexes[index].id != id) ++index;
  CHECK(index < table.indexes.size());
  const std::string& name = table.indexes[index].name;
  const IoContext& io = context()->io;
  return Status(StatusCode::kAlreadyExists, sqlstate::kUniqueViolation,
                "could not create unique index \"" + name + "\"")
      .with_detail(may_show(io, table, 0)
                       ? codec_->describe_key(index, key, value, io) + " is duplicated."
                       : "Duplicate keys exist.")
      .with_table(job_->schema, table.name)
      .with_constraint(name);
}

}  // namespace quorate::sql
