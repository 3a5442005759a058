#include "sql/services/sequences.h"

#include "base/archive.h"
#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::sql {
namespace {

using runtime::Task;

constexpr int kSequenceAttemptsMax = 50;
// Blocks of dropped sequences go when a node has this many.
constexpr size_t kSequenceBlocksMax = 65536;
// A setval() waits too if another one may still be waiting. Covers the offset of clocks.
constexpr int64_t kContestedMicros = 2'000'000;

struct Row {
  SequenceState state;
  std::optional<Timestamp> base;
  SequenceHolders holders;
  Timestamp holders_base;
};

std::unique_ptr<txn::Transaction> begin_sequence_txn(txn::Client& client,
                                                     const runtime::CancelToken& cancel,
                                                     std::optional<Timestamp> as_of = {}) {
  txn::TxnOptions options;
  options.as_of = as_of;
  auto txn = client.begin(options);
  txn->begin_statement();
  txn->set_cancel(cancel);
  return txn;
}

Task<Result<Row>> read_row(txn::Transaction* txn, Oid sequence,
                           txn::LockMode lock = txn::LockMode::kExclusive) {
  std::vector<Bytes> keys;
  keys.push_back(catalog_store::sequence_key(sequence));
  keys.push_back(catalog_store::sequence_holders_key(sequence));
  txn::ReadOptions options;
  options.lock = lock;
  Result<range::RowSet> rows = co_await txn->get(std::move(keys), options);
  if (!rows.ok()) co_return rows.status();
  if (rows->size() == 0 || !rows->present(0)) co_return not_found("the sequence has no row");
  Row out;
  CO_RETURN_IF_ERROR(decode(rows->value(0), out.state));
  out.base = rows->ts(0);
  if (rows->present(1)) CO_RETURN_IF_ERROR(decode(rows->value(1), out.holders));
  out.holders_base = rows->ts(1);
  co_return out;
}

Status write_row(txn::Transaction* txn, Oid sequence, const Row& row) {
  return txn->put(catalog_store::sequence_key(sequence), encode(row.state), range::kAllColumns,
                  row.base);
}

Status write_holders(txn::Transaction* txn, Oid sequence, const Row& row) {
  return txn->put(catalog_store::sequence_holders_key(sequence), encode(row.holders),
                  range::kAllColumns, row.holders_base);
}

Status at_the_end(const SequenceDescriptor& s) {
  bool up = s.increment > 0;
  return Status(StatusCode::kFailedPrecondition, sqlstate::kSequenceGeneratorLimitExceeded,
                "nextval: reached " + std::string(up ? "maximum" : "minimum") +
                    " value of sequence \"" + s.name + "\" (" + std::to_string(up ? s.max : s.min) +
                    ")");
}

// As many values as are used while a block is trusted, if `used` took `time`; at most twice as many.
int64_t block_length(int64_t used, runtime::Duration time) {
  used = std::min(used, SequenceCache::kBlockMax);
  const int64_t expected = used * SequenceCache::kBlockTrust / std::max(time, runtime::Duration(1));
  return std::min({expected, 2 * used, SequenceCache::kBlockMax});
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

std::optional<int64_t> SequenceCache::next(const SequenceDescriptor& sequence,
                                           uint64_t catalog_version) {
  const runtime::Instant now = client_.env().executor->now();
  const auto blocks = blocks_->lock();
  auto it = blocks->of.find(sequence.oid);
  if (it == blocks->of.end()) return std::nullopt;
  Block& b = it->second;
  if (!b.usable(sequence) || catalog_version > b.catalog_version ||
      now - b.confirmed >= kBlockTrust)
    return std::nullopt;
  return b.pop();
}

Task<Result<std::optional<int64_t>>> SequenceCache::confirm(SequencePtr sequence,
                                                            uint64_t catalog_version,
                                                            runtime::CancelToken cancel) {
  const uint64_t number = blocks_->lock()->of[sequence->oid].number;
  const runtime::Instant began = client_.env().executor->now();
  const auto txn = begin_sequence_txn(client_, cancel);
  CO_ASSIGN_OR_RETURN(const Row row,
                      co_await read_row(txn.get(), sequence->oid, txn::LockMode::kNone));
  const auto blocks = blocks_->lock();
  Block& b = blocks->of[sequence->oid];
  if (b.number == number && b.epoch != row.holders.epoch) b.left = b.length = 0;
  // Another node has taken later values: ours would go backwards. A CACHE asks for just that.
  if (b.number == number && b.left > 0 && sequence->cache == 1 &&
      b.next + __int128{b.left - 1} * b.increment != row.state.last_value) {
    MARK("sql: a block of a sequence is overtaken");
    b.length -= std::exchange(b.left, 0);
  }
  if (b.number != number || !b.usable(*sequence)) co_return std::optional<int64_t>();
  b.confirmed = std::max(b.confirmed, began);
  b.catalog_version = std::max(b.catalog_version, catalog_version);
  co_return std::optional<int64_t>(b.pop());
}

Task<Status> SequenceCache::take_once(SequencePtr sequence, int64_t wanted, Block* out,
                                      runtime::CancelToken cancel) {
  auto txn = begin_sequence_txn(client_, cancel);
  Result<Row> row = co_await read_row(txn.get(), sequence->oid);
  Status s = row.status();
  if (row.ok()) {
    int64_t count = wanted;
    Result<int64_t> first = advance_sequence(*sequence, &row->state, &count);
    s = first.status();
    if (first.ok()) {
      out->next = *first;
      out->left = count;
      out->length = wanted;
      out->increment = sequence->increment;
      out->epoch = row->holders.epoch;
      s = write_row(txn.get(), sequence->oid, *row);
      if (s.ok() && count > 1 && std::ranges::count(row->holders.nodes, node_) == 0) {
        row->holders.nodes.push_back(node_);
        s = write_holders(txn.get(), sequence->oid, *row);
      }
      if (s.ok()) s = co_await client_.commit_until_cancelled(std::move(txn), cancel);
      // Not known whether these values are taken: then others are.
      if (s.code() == StatusCode::kAmbiguous) {
        MARK("sql: a block of a sequence may be lost");
        s = aborted("sequence block allocation has an unknown outcome");
      }
      if (client_.planted.has<"use_failed_block">()) s = Status();
      co_return s;
    }
  }
  co_await txn->rollback();
  co_return s;
}

Task<Result<int64_t>> SequenceCache::take(SequencePtr sequence, uint64_t catalog_version,
                                          runtime::CancelToken cancel) {
  if (const auto blocks = blocks_->lock(); blocks->of.size() > kSequenceBlocksMax) {
    blocks->of.clear();
    ++blocks->forgotten;
  }
  runtime::Executor& executor = *client_.env().executor;
  for (int attempt = 0;; ++attempt) {
    if (const auto value = next(*sequence, catalog_version)) co_return *value;
    const uint64_t forgotten = blocks_->lock()->forgotten;
    const Block known = blocks_->lock()->of[sequence->oid];
    if (known.usable(*sequence)) {
      const auto value = co_await confirm(sequence, catalog_version, cancel);
      if (value.ok() && *value) co_return **value;
      if (!value.ok() && value.status().code() != StatusCode::kAborted) co_return value.status();
      continue;
    }
    const int64_t wanted =
        std::max(block_length(known.length, executor.now() - known.taken), sequence->cache);
    const uint64_t before = known.number;
    Block fresh;
    fresh.confirmed = executor.now();
    fresh.catalog_version = catalog_version;
    Status s = co_await take_once(sequence, wanted, &fresh, cancel);
    if (s.ok()) {
      const auto blocks = blocks_->lock();
      Block& now = blocks->of[sequence->oid];
      // Another session of this node has taken one meanwhile, and it may be a later one, of which a
      // session has had a value: this one is left as a gap.
      if (now.number != before || blocks->forgotten != forgotten) {
        MARK("sql: a block of a sequence comes too late");
        continue;
      }
      fresh.taken = executor.now();
      fresh.number = ++blocks->taken;
      now = fresh;
      co_return now.pop();
    }
    if (s.code() != StatusCode::kAborted || attempt >= kSequenceAttemptsMax) co_return s;
    MARK("sql: a block of a sequence is taken again");
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(executor, std::chrono::microseconds(200 << (attempt % 6))));
  }
}

Task<Status> SequenceCache::set_once(SequencePtr sequence, int64_t value, bool is_called,
                                     bool* contested, runtime::CancelToken cancel) {
  auto txn = begin_sequence_txn(client_, cancel);
  CO_ASSIGN_OR_RETURN(Row row, co_await read_row(txn.get(), sequence->oid));
  row.state.last_value = value;
  row.state.is_called = is_called;
  SequenceHolders& holders = row.holders;
  holders.epoch = client_.now();
  std::erase(holders.nodes, node_);
  if (!holders.nodes.empty()) holders.contested = holders.epoch;
  holders.nodes.clear();
  *contested = holders.contested && holders.epoch < holders.contested.add_micros(kContestedMicros);
  CO_RETURN_IF_ERROR(write_row(txn.get(), sequence->oid, row));
  CO_RETURN_IF_ERROR(write_holders(txn.get(), sequence->oid, row));
  co_return co_await client_.commit_until_cancelled(std::move(txn), cancel);
}

Task<Status> SequenceCache::set(SequencePtr sequence, int64_t value, bool is_called,
                                runtime::CancelToken cancel) {
  CO_RETURN_IF_ERROR(check_sequence_bounds(*sequence, value));
  bool contested = false;
  for (int attempt = 0;; ++attempt) {
    const Status s = co_await set_once(sequence, value, is_called, &contested, cancel);
    const auto blocks = blocks_->lock();
    blocks->of.erase(sequence->oid);
    ++blocks->forgotten;
    if (s.ok()) break;
    if (s.code() != StatusCode::kAborted || attempt >= kSequenceAttemptsMax) co_return s;
  }
  if (!contested) co_return Status();
  // A little longer, since clocks run at different rates.
  co_return co_await runtime::sleep_for(*client_.env().executor, kBlockTrust + kBlockTrust / 10);
}

Task<Status> SequenceCache::give_back(SequencePtr sequence, runtime::CancelToken cancel) {
  Block b;
  {
    const auto blocks = blocks_->lock();
    Block& held = blocks->of[sequence->oid];
    b = held;
    held.left = held.length = 0;
  }
  // As in PostgreSQL, what CACHE has reserved is lost.
  if (b.left == 0 || sequence->cache > 1) co_return Status();
  auto txn = begin_sequence_txn(client_, cancel);
  CO_ASSIGN_OR_RETURN(Row row, co_await read_row(txn.get(), sequence->oid));
  const int64_t last = b.next - b.increment;
  if (row.holders.epoch == b.epoch &&
      last + __int128{b.left} * b.increment == row.state.last_value) {
    row.state.last_value = last;
    CO_RETURN_IF_ERROR(write_row(txn.get(), sequence->oid, row));
  }
  co_return co_await client_.commit_until_cancelled(std::move(txn), cancel);
}

Task<Result<SequenceState>> SequenceCache::state(SequencePtr sequence,
                                                 std::optional<Timestamp> as_of,
                                                 runtime::CancelToken cancel) {
  const auto txn = begin_sequence_txn(client_, cancel);
  CO_ASSIGN_OR_RETURN(Row row, co_await read_row(txn.get(), sequence->oid, txn::LockMode::kNone));
  if (as_of && row.holders.epoch > *as_of) {
    const auto past = begin_sequence_txn(client_, cancel, as_of);
    CO_ASSIGN_OR_RETURN(row, co_await read_row(past.get(), sequence->oid, txn::LockMode::kNone));
    co_return row.state;
  }
  // Where this node has the newest block, it knows how much of it is unused.
  const auto blocks = blocks_->lock();
  if (auto it = blocks->of.find(sequence->oid); it != blocks->of.end() && sequence->cache == 1) {
    const Block& b = it->second;
    const __int128 last = __int128{b.next} - sequence->increment;
    if (b.left > 0 && b.epoch == row.holders.epoch && row.state.is_called &&
        last >= sequence->min && last <= sequence->max &&
        last + __int128{b.left} * sequence->increment == row.state.last_value)
      row.state.last_value = static_cast<int64_t>(last);
  }
  co_return row.state;
}

}  // namespace quorate::sql
