#include "replication/decode/table_rows.h"

#include "range/row_view.h"

namespace quorate::replication {

Result<TableRows> TableRows::open(const sql::CatalogPtr& catalog, SentTable sent) {
  TableRows out;
  out.sent_ = std::move(sent);
  const SentTable& s = out.sent_;
  const sql::TableDescriptor& t = *s.table;
  if (s.actions == 0 || t.partition_key) return out;
  out.codec_ = sql::RowCodec::create(s.table);
  out.old_.resize(out.codec_->row_width());
  out.new_.resize(out.old_.size());
  for (uint32_t at = 0; at < out.old_.size(); ++at)
    if (at == t.columns.size() || !t.columns[at].dropped) out.decoded_.push_back(at);

  out.full_identity_ = sql::has_full_identity(t) || sql::has_full_identity(*s.named);
  const auto is_stored = [&out](uint32_t at) {
    return std::ranges::count(out.codec_->stored_positions(), at) > 0;
  };
  std::ranges::remove_copy_if(out.decoded_, std::back_inserter(out.in_key_), is_stored);
  for (const SentTable::Column& c : s.columns)
    if (c.identifies) out.identity_.push_back(c.position);
  out.needs_old_row_ =
      out.full_identity_ || std::ranges::any_of(out.identity_, is_stored) || !s.filters.empty();
  for (size_t i = 1; i < t.indexes.size() && s.has_identity(); ++i)
    if (const sql::IndexDescriptor& index = t.indexes[i];
        index.unique || (index.excludes() && index.deferrable == sql::Deferrable::kNo))
      out.guarding_.push_back(i);
  if (out.guarding_.empty()) return out;
  const uint64_t calls = sql::compiled_so_far().routine_calls;
  ASSIGN_OR_RETURN(out.expressions_, sql::TableExpressions::compile(s.table, catalog));
  out.calls_routines_ = sql::compiled_so_far().routine_calls != calls;
  return out;
}

Result<RowValues> TableRows::decode(BytesView key, BytesView value,
                                    std::vector<sql::Datum>* row) const {
  RETURN_IF_ERROR(codec_->decode_primary(key, value, decoded_, *row));
  return RowValues(*row);
}

Result<RowValues> TableRows::old_row(BytesView key, BytesView value) {
  if (!value.empty()) return decode(key, value, &old_);
  static constexpr char kNoColumns[] = {static_cast<char>(range::kRowFormat), 0};
  std::ranges::fill(old_, sql::Datum::null());
  RETURN_IF_ERROR(codec_->decode_primary(key, {kNoColumns, sizeof kNoColumns}, in_key_, old_));
  return RowValues(old_);
}

bool TableRows::sends_old_row(RowValues old, RowValues row) const {
  if (old.data() == row.data()) return full_identity_;
  return full_identity_ || std::ranges::any_of(identity_, [&](uint32_t at) {
           return value_differs(*sent_.table, at, old, row);
         });
}

// Leaves it empty if the row takes no value. False: it is unknown, for no routine runs here.
bool TableRows::unique_key(size_t index, RowValues row, sql::EvalContext* context,
                           Bytes* key) const {
  const sql::IndexDescriptor& d = sent_.table->indexes[index];
  if (d.excludes() || (calls_routines_ && d.has_expressions())) return false;
  Bytes value;
  const auto entry = expressions_.encode(*codec_, index, row, context, key, &value);
  if (entry.ok() && *entry != sql::TableExpressions::Entry::kUnique) key->clear();
  return entry.ok();
}

UniqueMoves TableRows::moves(RowValues old, RowValues row, sql::EvalContext* context) const {
  UniqueMoves out;
  const auto differs = [&](uint32_t at) { return value_differs(*sent_.table, at, old, row); };
  for (const size_t index : guarding_) {
    if (std::ranges::none_of(expressions_.columns_read(index), differs)) continue;
    Bytes freed, taken;
    const bool knows_old = unique_key(index, old, context, &freed);
    if (!unique_key(index, row, context, &taken) || !knows_old) {
      out.unknown_in = sent_.table->oid;
    } else if (freed != taken) {
      if (!freed.empty()) out.freed.push_back(std::move(freed));
      if (!taken.empty()) out.taken.push_back(std::move(taken));
    }
  }
  return out;
}

}  // namespace quorate::replication
