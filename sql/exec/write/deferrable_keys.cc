#include "sql/exec/write/deferrable_keys.h"

#include "base/work_meter.h"
#include "runtime/sync.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/index_span.h"
#include "sql/exec/routines.h"

namespace quorate::sql {
namespace {

// Locks only turn a 40001 at commit into a wait, so a bulk load does without them.
constexpr size_t kLockedPrefixesMax = 256;
constexpr size_t kPrefixesBetweenYields = 256;

std::vector<uint32_t> unique_positions(const TableDescriptor& t, size_t index) {
  std::vector<uint32_t> out;
  for (const IndexColumn& c : t.indexes[index].columns)
    out.push_back(static_cast<uint32_t>(t.column(c.column) - t.columns.data()));
  return out;
}

}  // namespace

Result<Bytes> unique_prefix(const RowCodec& codec, size_t index, std::span<const Datum> row) {
  std::vector<Datum> values;
  Bytes out;
  for (uint32_t at : unique_positions(codec.table(), index)) {
    if (row[at].is_null() && !codec.table().indexes[index].nulls_not_distinct) return out;
    values.push_back(row[at]);
  }
  RETURN_IF_ERROR(codec.encode_prefix(index, values, &out));
  return out;
}

runtime::Task<Result<std::optional<std::pair<Bytes, Bytes>>>> find_duplicate(txn::Transaction* txn,
                                                                             const RowCodec* codec,
                                                                             size_t index,
                                                                             KeySpan span) {
  const std::vector<uint32_t> columns = unique_positions(codec->table(), index);
  std::vector<Datum> row(codec->row_width());
  std::optional<std::pair<Bytes, Bytes>> out;
  Bytes previous;
  while (!span.empty() && !out) {
    txn::ScanOptions options;
    options.span = span;
    options.check = true;
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->scan(std::move(options), &span));
    for (size_t i = 0; i < found.size() && !out; ++i) {
      if (!previous.empty() && found.key(i).starts_with(previous))
        out.emplace(found.key(i), found.value(i));
      CO_RETURN_IF_ERROR(codec->decode_index(index, found.key(i), found.value(i), columns, row));
      CO_ASSIGN_OR_RETURN(previous, unique_prefix(*codec, index, row));
    }
  }
  co_return std::move(out);
}

runtime::Task<Status> check_unique_prefixes(ExecContext* context, const RowCodec* codec,
                                            size_t index, std::string schema,
                                            std::vector<Bytes> prefixes) {
  // A table that was emptied or rewritten since has other keys, and was checked then.
  const Bytes start = whole_index(codec->table(), index).start;
  std::erase_if(prefixes, [&](const Bytes& p) { return !p.starts_with(start); });
  if (prefixes.empty()) co_return Status();
  if (prefixes.size() <= kLockedPrefixesMax) {
    std::vector<Bytes> keys = prefixes;
    std::ranges::sort(keys, CountedLess());
    keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
    txn::ReadOptions options;
    options.lock = txn::LockMode::kExclusive;
    const auto locked = co_await context->txn->get(std::move(keys), options);
    CO_RETURN_IF_ERROR(locked.status());
  }
  const NewestRows newest(context->txn);
  context->txn->begin_statement();  // READ COMMITTED sees what the last holder of a lock wrote
  for (size_t i = 0; i < prefixes.size(); ++i) {
    if ((i + 1) % kPrefixesBetweenYields == 0) co_await runtime::yield(*context->executor);
    CO_RETURN_IF_ERROR(context->cancel.status());
    KeySpan span = KeySpan::prefix(prefixes[i]);
    CO_ASSIGN_OR_RETURN(const auto twice,
                        co_await find_duplicate(context->txn, codec, index, std::move(span)));
    if (twice)
      co_return duplicate_key(*codec, index, schema, twice->first, twice->second,
                              context->eval->io);
  }
  co_return Status();
}

Status duplicate_key(const RowCodec& codec, size_t index, const std::string& schema, BytesView key,
                     BytesView value, const IoContext& io) {
  const TableDescriptor& table = codec.table();
  const std::string& name = table.indexes[index].name;
  bool shown = true;
  for (const IndexColumn& c : table.indexes[index].columns) shown &= may_show(io, table, c.column);
  return Status(StatusCode::kAlreadyExists, sqlstate::kUniqueViolation,
                "duplicate key value violates unique constraint \"" + name + "\"")
      .with_detail(shown ? codec.describe_key(index, key, value, io) + " already exists." : "")
      .with_table(schema, table.name)
      .with_constraint(name);
}

}  // namespace quorate::sql
