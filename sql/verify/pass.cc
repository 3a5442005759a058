#include "sql/verify/pass.h"

#include "runtime/fiber.h"
#include "sql/catalog/large_value_reader.h"
#include "values/types/scalar_io.h"

namespace quorate::sql::verify {
namespace {

using runtime::Fiber;

// Rows between two pauses. Each may evaluate expressions.
constexpr uint64_t kTicksWithoutPause = 32;
// The size of values is not known before they come, so a get() begins with few.
constexpr size_t kFirstGetKeys = 16;
// Characters. A message may quote a whole value.
constexpr size_t kMessageShownMax = 300;

// Nothing else aborts a read of the past, and to run the statement again would not help.
template <class Rows>
Result<Rows> await_rows(const txn::Transaction& reader, runtime::Task<Result<Rows>> read) {
  Result<Rows> rows = Fiber::wait(std::move(read));
  if (rows.status().code() != StatusCode::kAborted || !reader.read_only()) return rows;
  return Status(StatusCode::kFailedPrecondition, sqlstate::kSnapshotTooOld, "snapshot too old")
      .with_detail("Row versions at that timestamp may have been garbage collected.")
      .with_hint("Verify one table at a time.");
}

}  // namespace

bool is_fault_of_row(const Status& error) {
  if (error.code() == StatusCode::kInvalidArgument) return true;
  const std::string state = std::string(error.sqlstate().view()).substr(0, 2);
  return error.code() != StatusCode::kAborted && error.code() != StatusCode::kUnavailable &&
         state != "08" && state != "53" && state != "57" && state != "58" && state != "XX";
}

std::string error_detail(const Status& error) {
  const std::string& message = error.message();
  return "Error " + std::string(error.sqlstate().view()) + ": " +
         message.substr(0, utf8_prefix(message, kMessageShownMax));
}

const StoredTable& Verification::stored(const TablePtr& table) {
  return stored_.try_emplace(table->oid, *catalog, table, eval()->io).first->second;
}

Result<PartitionTreePtr> Verification::tree(const TablePtr& partitioned) {
  PartitionTreePtr& known = trees_[partitioned->oid];
  if (known == nullptr) {
    const PartitionTree::Codecs codecs = [this](const TablePtr& t) { return stored(t).codec; };
    ASSIGN_OR_RETURN(known, PartitionTree::build(catalog, partitioned, codecs));
  }
  return known;
}

void Verification::report(Finding finding) {
  ++progress->findings;
  unsent.push_back(std::move(finding));
}

void Verification::report(std::string_view problem, const StoredTable& table, std::string object,
                          BytesView row_key, std::string detail) {
  report({problem, table.name, std::move(object),
          row_key.empty() ? std::string() : table.key_text(0, row_key), std::move(detail)});
}

Status Verification::tick() {
  return ++ticks_ % kTicksWithoutPause == 0 ? host.breathe() : Status();
}

Result<BytesView> Verification::with_large_values(BytesView key, BytesView value, Bytes* whole) {
  if (!range::has_references(value)) return value;
  txn::Transaction& reader = host.reader();
  Result<Bytes> read = await_rows(
      reader, sql::with_large_values(pieces_in(&reader, reader.read_timestamp()), key, value));
  if (read.status().code() == StatusCode::kCorruption) return value;
  ASSIGN_OR_RETURN(*whole, std::move(read));
  return BytesView(*whole);
}

Result<size_t> Verification::scan(KeySpan* rest, const Visit& visit) {
  txn::ScanOptions options;
  options.span = *rest;
  options.keys_only = !visit;
  options.rows_max = visit ? limits::kScanYieldRows : limits::kScanRowsMax;
  txn::Transaction& reader = host.reader();
  ASSIGN_OR_RETURN(const range::RowSet chunk, await_rows(reader, reader.scan(options, rest)));
  for (size_t i = 0; visit && i < chunk.size(); ++i) {
    RETURN_IF_ERROR(tick());
    RETURN_IF_ERROR(visit(chunk.key(i), chunk.value(i)));
  }
  progress->rows_done += chunk.size();
  return chunk.size();
}

Status Verification::scan_rows(const StoredTable& table, KeySpan* rest, const VisitRow& visit) {
  std::vector<Datum> row;
  Bytes whole;
  const Visit decode = [&](BytesView key, BytesView stored) -> Status {
    ASSIGN_OR_RETURN(const BytesView value, with_large_values(key, stored, &whole));
    return table.decode(key, value, &row).ok() ? visit(key, row) : Status();
  };
  return scan(rest, decode).status();
}

Status Verification::get(const std::vector<Bytes>& keys, const VisitValue& visit) {
  txn::Transaction& reader = host.reader();
  size_t largest = 1;
  for (size_t at = 0, count = kFirstGetKeys; at < keys.size();) {
    const std::span<const Bytes> some =
        std::span(keys).subspan(at, std::min(count, keys.size() - at));
    std::vector<Bytes> asked(some.begin(), some.end());
    ASSIGN_OR_RETURN(const range::RowSet got, await_rows(reader, reader.get(std::move(asked), {})));
    for (size_t i = 0; i < got.size(); ++i, ++at) {
      const BytesView value = got.value(i);
      largest = std::max(largest, value.size());
      RETURN_IF_ERROR(tick());
      RETURN_IF_ERROR(visit(at, got.present(i) ? &value : nullptr));
    }
    count = std::clamp<size_t>(limits::kScanBytesMax / largest, 1, limits::kScanYieldRows);
  }
  return {};
}

SortedKeys::SortedKeys(Verification& v)
    : v_(v), sorter_(v.host.exec(), order_, 2, v.host.exec().sort_share) {}

Status SortedKeys::add(BytesView key, BytesView row_key) {
  const Datum pair[] = {Datum::view(key), Datum::view(row_key)};
  sorter_.add(pair);
  return sorter_.full() ? Fiber::wait(sorter_.relieve()) : Status();
}

Result<bool> SortedKeys::next(const Verification::Visit& visit) {
  if (!std::exchange(sorted_, true)) RETURN_IF_ERROR(Fiber::wait(sorter_.finish()));
  RowBatch batch;
  batch.reset(2);
  RETURN_IF_ERROR(Fiber::wait(sorter_.next(&batch)));
  for (size_t i = 0; i < batch.rows(); ++i) {
    RETURN_IF_ERROR(v_.tick());
    RETURN_IF_ERROR(visit(batch.row(i)[0].as_bytes(), batch.row(i)[1].as_bytes()));
  }
  return batch.rows() > 0;
}

}  // namespace quorate::sql::verify
