#include "sql/services/sequences.h"

#include "base/mark.h"
#include "runtime/sync.h"
#include "sql/services/ordered_sequences.h"

namespace quorate::sql {
namespace {

using runtime::Task;

// Blocks of dropped sequences go when a node has this many.
constexpr size_t kSequenceBlocksMax = 65536;
// A setval() waits too if another one may still be waiting. Covers the offset of clocks.
constexpr int64_t kContestedMicros = 2'000'000;

// As many values as are used while a block is trusted, if `used` took `time`; at most twice as many.
int64_t block_length(int64_t used, runtime::Duration time) {
  used = std::min(used, SequenceCache::kBlockMax);
  const int64_t expected = used * SequenceCache::kBlockTrust / std::max(time, runtime::Duration(1));
  return std::min({expected, 2 * used, SequenceCache::kBlockMax});
}

}  // namespace

SequenceCache::SequenceCache(txn::Client& client, NodeId node, SequenceCache* first)
    : client_(client),
      node_(node),
      blocks_(first != nullptr ? first->blocks_ : std::make_shared<Guarded<Blocks>>()),
      ordered_(first != nullptr ? first->ordered_
                                : std::make_shared<OrderedSequences>(client, node)) {}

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
  CO_ASSIGN_OR_RETURN(const SequenceRow row,
                      co_await read_sequence_row(txn.get(), sequence->oid, txn::LockMode::kNone));
  const auto blocks = blocks_->lock();
  Block& b = blocks->of[sequence->oid];
  if (b.number == number && b.epoch != row.holders.epoch) b.left = b.length = 0;
  if (b.number != number || !b.usable(*sequence)) co_return std::optional<int64_t>();
  b.confirmed = std::max(b.confirmed, began);
  b.catalog_version = std::max(b.catalog_version, catalog_version);
  co_return std::optional<int64_t>(b.pop());
}

Task<Status> SequenceCache::take_once(SequencePtr sequence, int64_t wanted, Block* out,
                                      runtime::CancelToken cancel) {
  auto txn = begin_sequence_txn(client_, cancel);
  Result<SequenceRow> row =
      co_await read_sequence_row(txn.get(), sequence->oid, txn::LockMode::kExclusive);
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
      s = write_sequence_state(txn.get(), sequence->oid, *row);
      if (s.ok() && count > 1 && std::ranges::count(row->holders.nodes, node_) == 0) {
        row->holders.nodes.push_back(node_);
        s = write_sequence_holders(txn.get(), sequence->oid, *row);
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
  CO_ASSIGN_OR_RETURN(SequenceRow row, co_await read_sequence_row(txn.get(), sequence->oid,
                                                                  txn::LockMode::kExclusive));
  row.state.last_value = value;
  row.state.is_called = is_called;
  SequenceHolders& holders = row.holders;
  holders.epoch = client_.now();
  std::erase(holders.nodes, node_);
  if (!holders.nodes.empty()) holders.contested = holders.epoch;
  holders.nodes.clear();
  *contested = holders.contested && holders.epoch < holders.contested.add_micros(kContestedMicros);
  CO_RETURN_IF_ERROR(write_sequence_state(txn.get(), sequence->oid, row));
  CO_RETURN_IF_ERROR(write_sequence_holders(txn.get(), sequence->oid, row));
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
  if (is_ordered(*sequence))
    co_return co_await ordered_->release(*client_.env().executor, sequence->oid, cancel);
  // As in PostgreSQL, what CACHE has reserved is lost.
  const auto blocks = blocks_->lock();
  Block& held = blocks->of[sequence->oid];
  held.left = held.length = 0;
  co_return Status();
}

Task<Result<SequenceState>> SequenceCache::state(SequencePtr sequence,
                                                 std::optional<Timestamp> as_of,
                                                 runtime::CancelToken cancel) {
  const auto txn = begin_sequence_txn(client_, cancel);
  CO_ASSIGN_OR_RETURN(SequenceRow row,
                      co_await read_sequence_row(txn.get(), sequence->oid, txn::LockMode::kNone));
  if (as_of && row.holders.epoch > *as_of) {
    const auto past = begin_sequence_txn(client_, cancel, as_of);
    CO_ASSIGN_OR_RETURN(
        row, co_await read_sequence_row(past.get(), sequence->oid, txn::LockMode::kNone));
    co_return row.state;
  }
  if (is_ordered(*sequence) && row.state.is_called) {
    CO_ASSIGN_OR_RETURN(
        const std::optional<int64_t> last,
        co_await ordered_->last_value(*client_.env().executor, sequence->oid, row.version, cancel));
    row.state.last_value = last.value_or(row.state.last_value);
  }
  co_return row.state;
}

}  // namespace quorate::sql
