#include "sql/services/sequence_row.h"

#include "base/archive.h"

namespace quorate::sql {
namespace {

Status at_the_end(const SequenceDescriptor& s) {
  bool up = s.increment > 0;
  return Status(StatusCode::kFailedPrecondition, sqlstate::kSequenceGeneratorLimitExceeded,
                "nextval: reached " + std::string(up ? "maximum" : "minimum") +
                    " value of sequence \"" + s.name + "\" (" + std::to_string(up ? s.max : s.min) +
                    ")");
}

}  // namespace

Status check_sequence_bounds(const SequenceDescriptor& s, int64_t value) {
  if (value >= s.min && value <= s.max) return Status();
  return Status(StatusCode::kInvalidArgument, sqlstate::kNumericValueOutOfRange,
                "setval: value " + std::to_string(value) + " is out of bounds for sequence \"" +
                    s.name + "\" (" + std::to_string(s.min) + ".." + std::to_string(s.max) + ")");
}

Result<int64_t> advance_sequence(const SequenceDescriptor& s, SequenceState* state,
                                 int64_t* wanted) {
  __int128 first =
      state->is_called ? __int128{state->last_value} + s.increment : __int128{state->last_value};
  if (first > s.max || first < s.min) {
    if (!s.cycle) return at_the_end(s);
    first = s.increment > 0 ? s.min : s.max;
  }
  __int128 room = s.increment > 0 ? (__int128{s.max} - first) / s.increment + 1
                                  : (first - __int128{s.min}) / -__int128{s.increment} + 1;
  if (room < *wanted) *wanted = static_cast<int64_t>(room);
  state->last_value = static_cast<int64_t>(first + (__int128{*wanted} - 1) * __int128{s.increment});
  state->is_called = true;
  return static_cast<int64_t>(first);
}

std::unique_ptr<txn::Transaction> begin_sequence_txn(txn::Client& client,
                                                     const runtime::CancelToken& cancel,
                                                     std::optional<Timestamp> as_of) {
  txn::TxnOptions options;
  options.as_of = as_of;
  auto txn = client.begin(options);
  txn->begin_statement();
  txn->set_cancel(cancel);
  return txn;
}

runtime::Task<Result<SequenceRow>> read_sequence_row(txn::Transaction* txn, Oid sequence,
                                                     txn::LockMode lock) {
  std::vector<Bytes> keys;
  keys.push_back(catalog_store::sequence_key(sequence));
  keys.push_back(catalog_store::sequence_holders_key(sequence));
  txn::ReadOptions options;
  options.lock = lock;
  Result<range::RowSet> rows = co_await txn->get(std::move(keys), options);
  if (!rows.ok()) co_return rows.status();
  if (rows->size() == 0 || !rows->present(0)) co_return not_found("the sequence has no row");
  SequenceRow out;
  CO_RETURN_IF_ERROR(decode(rows->value(0), out.state));
  out.version = rows->ts(0);
  if (rows->present(1)) CO_RETURN_IF_ERROR(decode(rows->value(1), out.holders));
  out.holders_version = rows->ts(1);
  co_return out;
}

Status write_sequence_state(txn::Transaction* txn, Oid sequence, const SequenceRow& row) {
  return txn->put(catalog_store::sequence_key(sequence), encode(row.state), range::kAllColumns,
                  row.version);
}

Status write_sequence_holders(txn::Transaction* txn, Oid sequence, const SequenceRow& row) {
  return txn->put(catalog_store::sequence_holders_key(sequence), encode(row.holders),
                  range::kAllColumns, row.holders_version);
}

}  // namespace quorate::sql
