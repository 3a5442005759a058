#include "sql/services/ordered_sequences.h"

#include "base/mark.h"
#include "base/memory.h"
#include "runtime/contain.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// How many leaseholders a batch is sent to before this node serves it.
constexpr size_t kSequenceServersTriedMax = 3;

template <class T>
Task<void> deliver_outcome(Task<T> work, std::shared_ptr<runtime::OneShot<T>> outcome) {
  outcome->set(co_await work);
}

Task<Result<std::optional<int64_t>>> ask_last_value(SequenceServer* server, Oid sequence,
                                                    Timestamp version) {
  co_return co_await server->last_value(sequence, version);
}

}  // namespace

struct OrderedSequences::Batch {
  Batch(runtime::Executor& executor, SequencePtr sequence)
      : sequence(std::move(sequence)), outcome(executor) {}
  const SequencePtr sequence;
  int64_t count = 0;
  runtime::OneShot<Result<Drawn>> outcome;
};

OrderedSequences::OrderedSequences(txn::Client& client, NodeId node)
    : client_(client),
      node_(node),
      executor_(*client.env().executor),
      requests_(client.env().metrics->counter(
          "quorate_sequence_requests_total",
          "Requests for sequence values that this node has sent to other nodes")),
      server_(client, node) {}

template <class Work>
auto OrderedSequences::on_store_reactor(runtime::Executor& from, runtime::CancelToken cancel,
                                        Work work) {
  if (&from == &executor_) return work(std::move(cancel));
  return inbox_.call(from, std::move(cancel), std::move(work));
}

// The work goes on when its caller is cancelled or destroyed, since it may be committing.
template <class T>
Task<T> OrderedSequences::in_background(Task<T> work, runtime::CancelToken cancel) {
  const auto outcome = std::make_shared<runtime::OneShot<T>>(executor_);
  scope_.spawn(
      deliver_outcome(runtime::contained(&client_.env(), "a sequence", std::move(work)), outcome));
  CO_RETURN_IF_ERROR(co_await outcome->wait(cancel));
  co_return outcome->take();
}

// --- drawing ---

std::optional<OrderedSequences::Drawn> OrderedSequences::try_draw(
    txn::Client& client, const SequenceDescriptor& sequence, int64_t count) {
  const AllocationLimit::Lifted lifted;  // the caller is an expression, and the store may not throw
  const std::optional<SequenceValues> values = server_.try_draw(client, sequence, count);
  return values ? std::optional(Drawn{node_, *values}) : std::nullopt;
}

Task<Result<OrderedSequences::Drawn>> OrderedSequences::draw(runtime::Executor& from,
                                                             SequencePtr sequence, int64_t count,
                                                             runtime::CancelToken cancel) {
  return on_store_reactor(from, std::move(cancel), [this, sequence, count](runtime::CancelToken t) {
    return draw_in_batch(sequence, count, std::move(t));
  });
}

std::shared_ptr<OrderedSequences::Batch> OrderedSequences::open_batch(const SequencePtr& sequence) {
  std::shared_ptr<Batch>& open = open_[sequence->oid];
  if (open == nullptr || steps_of(*open->sequence) != steps_of(*sequence) ||
      open->count >= SequenceServer::kBlockMax - kDrawMax) {
    open = std::make_shared<Batch>(executor_, sequence);
    scope_.spawn(run_batch(open));
  }
  return open;
}

Task<Result<OrderedSequences::Drawn>> OrderedSequences::draw_in_batch(SequencePtr sequence,
                                                                      int64_t count,
                                                                      runtime::CancelToken cancel) {
  for (;;) {
    const std::shared_ptr<Batch> batch = open_batch(sequence);
    const int64_t before = batch->count;
    MARK_IF(before > 0, "sql: sessions share a request for sequence values");
    batch->count += count;
    CO_RETURN_IF_ERROR(co_await batch->outcome.wait(cancel));
    CO_ASSIGN_OR_RETURN(Drawn drawn, Result<Drawn>(batch->outcome.get()));
    // The sequence came to its end within the batch. The next batch finds out whether it cycles.
    if (drawn.values.count <= before) continue;
    const int64_t own = std::min(count, drawn.values.count - before);
    const __int128 after = drawn.values.count - before - own;
    drawn.values.last = static_cast<int64_t>(drawn.values.last - after * sequence->increment);
    drawn.values.count = own;
    co_return drawn;
  }
}

void OrderedSequences::close_batch(const Batch& batch) {
  const auto open = open_.find(batch.sequence->oid);
  if (open != open_.end() && open->second.get() == &batch) open_.erase(open);
}

Task<void> OrderedSequences::run_batch(std::shared_ptr<Batch> batch) {
  // The other sessions that are ready to run get the chance to join.
  co_await runtime::yield(executor_);
  // safety: sequence-order
  const bool takes_late_requests = client_.planted.has<"sent_batch_joined">();
  if (!takes_late_requests) close_batch(*batch);
  const int64_t count = batch->count + (takes_late_requests ? 4 : 0);
  const std::string work = "a sequence";
  Task<Result<Drawn>> routing =
      runtime::contained(&client_.env(), work, route(batch->sequence, count));
  Result<Drawn> drawn = co_await routing;
  if (takes_late_requests) close_batch(*batch);
  batch->outcome.set(std::move(drawn));
}

// An error of another node is never passed on. If it concerns the sequence, this node meets it too.
Task<Result<OrderedSequences::Drawn>> OrderedSequences::route(SequencePtr sequence, int64_t count) {
  const SequencePeers& peers = server_.peers;
  const Bytes key = catalog_store::sequence_key(sequence->oid);
  const SequenceRequest request{
      SequenceRequest::Kind::kDraw, sequence->oid, steps_of(*sequence), {.count = count}};
  const runtime::CancelToken never;
  std::vector<NodeId> tried;
  while (peers.leaseholder && tried.size() < kSequenceServersTriedMax) {
    const auto is_of_no_use = [&tried](NodeId node) {
      return !node || std::ranges::count(tried, node) > 0;
    };
    if (is_of_no_use(peers.leaseholder(key))) {
      // A read of the row waits for a leaseholder, and tells the router which node it is.
      const auto txn = begin_sequence_txn(client_, never);
      const Result<SequenceRow> row =
          co_await read_sequence_row(txn.get(), sequence->oid, txn::LockMode::kNone);
      if (!row.ok() && row.status().code() != StatusCode::kAborted) co_return row.status();
    }
    const NodeId to = peers.leaseholder(key);
    if (to == node_ || is_of_no_use(to)) break;
    requests_.add();
    Task<Result<SequenceValues>> asking = peers.send(to, request);
    const Result<SequenceValues> answer = co_await asking;
    if (answer.ok()) co_return Drawn{to, *answer};
    MARK("sql: a request for sequence values fails");
    tried.push_back(to);
  }
  CO_ASSIGN_OR_RETURN(const SequenceValues values, co_await server_.draw(sequence, count));
  co_return Drawn{node_, values};
}

// --- unused values ---

Task<void> OrderedSequences::send_unused(Oid sequence, Drawn unused) {
  const SequenceRequest request{SequenceRequest::Kind::kGiveBack, sequence, {}, unused.values};
  Task<Result<SequenceValues>> sending = server_.peers.send(unused.server, request);
  (void)co_await sending;
}

void OrderedSequences::give_back(runtime::Executor& from, Oid sequence, const Drawn& unused) {
  const AllocationLimit::Lifted lifted;  // the caller is a destructor
  if (unused.server == node_) return server_.give_back(sequence, unused.values);
  if (&from == &executor_) return scope_.spawn(send_unused(sequence, unused));
  executor_.post([weak = weak_from_this(), sequence, unused] {
    if (const auto self = weak.lock()) self->scope_.spawn_now(self->send_unused(sequence, unused));
  });
}

Task<Result<std::optional<int64_t>>> OrderedSequences::last_value(runtime::Executor& from,
                                                                  Oid sequence, Timestamp version,
                                                                  runtime::CancelToken cancel) {
  return on_store_reactor(
      from, std::move(cancel), [this, sequence, version](runtime::CancelToken t) {
        return in_background(ask_last_value(&server_, sequence, version), std::move(t));
      });
}

Task<Status> OrderedSequences::release(runtime::Executor& from, Oid sequence,
                                       runtime::CancelToken cancel) {
  return on_store_reactor(from, std::move(cancel), [this, sequence](runtime::CancelToken t) {
    return in_background(server_.release(sequence), std::move(t));
  });
}

}  // namespace quorate::sql
