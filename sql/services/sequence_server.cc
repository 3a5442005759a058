#include "sql/services/sequence_server.h"

#include "base/mark.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// A block is sized to last this long at the recent rate of use, so a quiet sequence skips few values
// in a crash or a restore.
constexpr runtime::Duration kBlockLife = std::chrono::seconds(10);
// How long a request waits for another one's write of the row.
constexpr runtime::Duration kSequenceTurnTimeout = std::chrono::seconds(10);
// When a node has so many blocks, it forgets all, which includes those of dropped sequences.
constexpr size_t kServedBlocksMax = 65536;

// The row's newest version, if this node holds its lease and the read need not wait.
std::optional<Timestamp> row_version_in_place(txn::Client& client, Oid sequence) {
  const Bytes key = catalog_store::sequence_key(sequence);
  range::RowSet row;
  if (!client.try_get({&key, 1}, range::kAllColumns, &row) || !row.present(0)) return std::nullopt;
  return row.ts(0);
}

Task<Result<Timestamp>> read_row_version(txn::Client* client, Oid sequence) {
  if (const std::optional<Timestamp> version = row_version_in_place(*client, sequence))
    co_return *version;
  const runtime::CancelToken never;
  const auto txn = begin_sequence_txn(*client, never);
  CO_ASSIGN_OR_RETURN(const SequenceRow row,
                      co_await read_sequence_row(txn.get(), sequence, txn::LockMode::kNone));
  co_return row.version;
}

int64_t value_after(int64_t value, int64_t steps, int64_t increment) {
  return static_cast<int64_t>(value + __int128{steps} * increment);
}

bool is_valid_draw(const SequenceRequest& r) {
  return r.steps.increment != 0 && r.steps.min <= r.steps.max && r.values.count >= 1;
}

}  // namespace

class SequenceServer::Turn {
 public:
  Turn(SequenceServer& server, Oid sequence)
      : server_(server), sequence_(sequence), semaphore_(server.turns_[sequence].lock()) {
    if (semaphore_ != nullptr) return;
    semaphore_ = std::make_shared<runtime::Semaphore>(server.executor_, 1);
    server.turns_[sequence] = semaphore_;
  }
  ~Turn() {
    if (held_) semaphore_->release(1);
    if (semaphore_.use_count() == 1) server_.turns_.erase(sequence_);
  }
  Turn(const Turn&) = delete;

  Task<Status> acquire() {
    const runtime::CancelToken never;
    const runtime::Instant deadline = server_.executor_.now() + kSequenceTurnTimeout;
    held_ = (co_await semaphore_->acquire(1, never, deadline)).ok();
    if (held_) co_return Status();
    co_return Status(StatusCode::kUnavailable, sqlstate::kCannotConnectNow,
                     "the range that stores sequences is not available");
  }

 private:
  SequenceServer& server_;
  const Oid sequence_;
  std::shared_ptr<runtime::Semaphore> semaphore_;
  bool held_ = false;
};

SequenceServer::SequenceServer(txn::Client& client, NodeId node)
    : client_(client),
      node_(node),
      executor_(*client.env().executor),
      reserved_blocks_(client.env().metrics->counter(
          "quorate_sequence_blocks_total",
          "Blocks of values that this node has reserved for sequences with CACHE 1")) {}

// --- the blocks in memory ---

// `seen` is the version that a read of the row gave after the request began. A block that is newer
// still was reserved during the request, so no later value can have been returned before it began.
std::optional<SequenceValues> SequenceServer::take(const SequenceDescriptor& sequence,
                                                   Timestamp seen, int64_t count) {
  const auto blocks = blocks_.lock();
  const auto found = blocks->find(sequence.oid);
  if (found == blocks->end()) return std::nullopt;
  Block& b = found->second;
  if (b.left < count || b.steps != steps_of(sequence)) return std::nullopt;
  // safety: sequence-order
  if (b.version < seen && !client_.planted.has<"void_block_used">()) return std::nullopt;
  b.last = value_after(b.last, count, b.steps.increment);
  b.left -= count;
  b.used += count;
  return SequenceValues{b.version, b.last, count};
}

std::optional<SequenceValues> SequenceServer::try_draw(txn::Client& client,
                                                       const SequenceDescriptor& sequence,
                                                       int64_t count) {
  const std::optional<Timestamp> seen = row_version_in_place(client, sequence.oid);
  return seen ? take(sequence, *seen, count) : std::nullopt;
}

void SequenceServer::give_back(Oid sequence, const SequenceValues& unused) {
  const auto blocks = blocks_.lock();
  const auto found = blocks->find(sequence);
  if (found == blocks->end()) return;
  Block& b = found->second;
  if (b.version != unused.version || unused.count < 1 || unused.count >= b.used) return;
  if (b.last != unused.last && !client_.planted.has<"overtaken_values_given_back">()) return;
  MARK("sql: unused values of a sequence are taken back");
  b.last = value_after(b.last, -unused.count, b.steps.increment);
  b.left += unused.count;
  b.used -= unused.count;
}

SequenceValues SequenceServer::inspect(const SequenceRequest& request) {
  const auto blocks = blocks_.lock();
  const auto found = blocks->find(request.sequence);
  if (found == blocks->end() || found->second.version != request.values.version) return {};
  Block& b = found->second;
  const SequenceValues answer{b.version, b.last, 0};
  // safety: sequence-closed
  if (request.kind == SequenceRequest::Kind::kClose &&
      !client_.planted.has<"closed_block_stays_open">()) {
    b.version = Timestamp();
    b.left = 0;
  }
  return answer;
}

// At most twice as many values as were used of this node's last block.
int64_t SequenceServer::next_length(Oid sequence) const {
  const auto blocks = blocks_.lock();
  const auto found = blocks->find(sequence);
  if (found == blocks->end()) return 1;
  const int64_t used = std::min(found->second.used, kBlockMax);
  const runtime::Duration age = executor_.now() - found->second.reserved_at;
  const int64_t expected = used * kBlockLife / std::max(age, runtime::Duration(1));
  return std::min({expected, 2 * used, kBlockMax});
}

// --- the holder of a block ---

// The holder was the leaseholder when it reserved the block, so it nearly always has a replica.
Task<std::optional<int64_t>> SequenceServer::ask_holder(SequenceRequest request) {
  if (const SequenceValues own = inspect(request); own.version) co_return own.last;
  if (!peers.replicas) co_return std::nullopt;
  const std::vector<NodeId> nodes = peers.replicas(catalog_store::sequence_key(request.sequence));
  for (const NodeId node : nodes) {
    Task<Result<SequenceValues>> asking = peers.send(node, request);
    const Result<SequenceValues> answer = co_await asking;
    if (!answer.ok() || answer->version != request.values.version) continue;
    MARK_IF(request.kind == SequenceRequest::Kind::kClose,
            "sql: another node's block of a sequence is closed");
    co_return answer->last;
  }
  co_return std::nullopt;
}

Task<std::optional<int64_t>> SequenceServer::last_value(Oid sequence, Timestamp version) {
  return ask_holder({SequenceRequest::Kind::kInspect, sequence, {}, {.version = version}});
}

// --- writes of the row ---

// Reserves `length` values, and hands out the first `count` of them.
Task<Result<SequenceValues>> SequenceServer::reserve(SequencePtr sequence, int64_t count,
                                                     int64_t length) {
  const runtime::CancelToken never;
  const Oid oid = sequence->oid;
  const auto txn = begin_sequence_txn(client_, never);
  CO_ASSIGN_OR_RETURN(SequenceRow row,
                      co_await read_sequence_row(txn.get(), oid, txn::LockMode::kExclusive));
  if (row.state.is_called) {
    const SequenceRequest close{SequenceRequest::Kind::kClose, oid, {}, {.version = row.version}};
    const std::optional<int64_t> last = co_await ask_holder(close);
    row.state.last_value = last.value_or(row.state.last_value);
  }
  const Result<int64_t> first = advance_sequence(*sequence, &row.state, &length);
  if (!first.ok()) {
    co_await txn->rollback();
    co_return first.status();
  }
  CO_RETURN_IF_ERROR(write_sequence_state(txn.get(), oid, row));
  const Status committed = co_await txn->commit();
  if (!committed.ok() && !client_.planted.has<"use_failed_block">()) {
    if (committed.code() != StatusCode::kAmbiguous) co_return committed;
    MARK("sql: a served block of a sequence may be lost");
    co_return aborted("sequence block allocation has an unknown outcome");
  }
  reserved_blocks_.add();
  count = std::min(count, length);
  const Block block{.version = committed.ok() ? txn->commit_timestamp() : row.version,
                    .steps = steps_of(*sequence),
                    .last = value_after(*first, count - 1, sequence->increment),
                    .used = count,
                    .left = length - count,
                    .reserved_at = executor_.now()};
  const auto blocks = blocks_.lock();
  if (blocks->size() >= kServedBlocksMax) blocks->clear();
  (*blocks)[oid] = block;
  co_return SequenceValues{block.version, block.last, count};
}

Task<Result<SequenceValues>> SequenceServer::draw(SequencePtr sequence, int64_t count) {
  for (int attempt = 0;; ++attempt) {
    const Result<Timestamp> seen = co_await read_row_version(&client_, sequence->oid);
    Status failure = seen.status();
    if (seen.ok()) {
      if (const auto values = take(*sequence, *seen, count)) co_return *values;
      Turn turn(*this, sequence->oid);
      CO_RETURN_IF_ERROR(co_await turn.acquire());
      if (const auto values = take(*sequence, *seen, count)) co_return *values;
      const int64_t length = std::max(count, next_length(sequence->oid));
      const Result<SequenceValues> values = co_await reserve(sequence, count, length);
      if (values.ok()) co_return *values;
      failure = values.status();
    }
    if (failure.code() != StatusCode::kAborted || attempt >= kSequenceAttemptsMax)
      co_return failure;
    const runtime::Duration pause = std::chrono::microseconds(200 << (attempt % 6));
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, pause));
  }
}

Task<Status> SequenceServer::release(Oid sequence) {
  Turn turn(*this, sequence);
  CO_RETURN_IF_ERROR(co_await turn.acquire());
  const runtime::CancelToken never;
  const auto txn = begin_sequence_txn(client_, never);
  CO_ASSIGN_OR_RETURN(SequenceRow row,
                      co_await read_sequence_row(txn.get(), sequence, txn::LockMode::kExclusive));
  const SequenceRequest close{
      SequenceRequest::Kind::kClose, sequence, {}, {.version = row.version}};
  std::optional<int64_t> last;
  if (row.state.is_called) last = co_await ask_holder(close);
  if (last && *last != row.state.last_value) {
    row.state.last_value = *last;
    CO_RETURN_IF_ERROR(write_sequence_state(txn.get(), sequence, row));
  }
  co_return co_await txn->commit();
}

// --- other nodes' requests ---

Task<Result<SequenceValues>> SequenceServer::serve(SequenceRequest request) {
  switch (request.kind) {
    case SequenceRequest::Kind::kGiveBack:
      give_back(request.sequence, request.values);
      co_return SequenceValues();
    case SequenceRequest::Kind::kInspect:
    case SequenceRequest::Kind::kClose:
      co_return inspect(request);
    case SequenceRequest::Kind::kDraw:
      break;
  }
  if (!is_valid_draw(request)) co_return invalid_argument("malformed request for a sequence");
  SequenceDescriptor sequence;
  sequence.oid = request.sequence;
  sequence.increment = request.steps.increment;
  sequence.min = request.steps.min;
  sequence.max = request.steps.max;
  sequence.cycle = request.steps.cycle;
  if (const auto values = try_draw(client_, sequence, request.values.count)) co_return *values;
  if (peers.leaseholder(catalog_store::sequence_key(sequence.oid)) != node_) {
    MARK("sql: a request for sequence values reaches a former leaseholder");
    co_return unavailable("this node does not serve the sequence");
  }
  const SequencePtr shared = std::make_shared<const SequenceDescriptor>(std::move(sequence));
  co_return co_await draw(shared, request.values.count);
}

}  // namespace quorate::sql
