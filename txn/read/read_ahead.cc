#include "txn/read/read_ahead.h"

#include "base/mark.h"
#include "range/large_gets.h"
#include "runtime/fault_points.h"

namespace quorate::txn {

using range::BatchResponse;
using range::Outcome;
using runtime::Task;

namespace {

constexpr std::string_view kPostponedMessage = "the read was postponed";
// A statement does not wait long for a range that it may never need.
constexpr uint64_t kUncertainNeedPatienceMs = 3'000;
// How often a fetch moves the read timestamp, or sends a batch again, before it leaves that to the
// readers.
constexpr int kFetchRoundsMax = 4;

Bytes encoding_of(range::Request* request) {
  range::BatchRequest batch;
  batch.requests.push_back(std::move(*request));
  Bytes encoding = proto::encode(batch);
  *request = std::move(batch.requests[0]);
  return encoding;
}

bool is_locking_get(const range::Request& request) {
  const auto* get = std::get_if<range::GetRequest>(&request);
  return get != nullptr && get->lock != LockMode::kNone;
}

}  // namespace

Status postponed() { return failed_precondition(std::string(kPostponedMessage)); }

bool is_postponed(const Status& status) {
  return status.code() == StatusCode::kFailedPrecondition && status.message() == kPostponedMessage;
}

bool ReadAhead::is_remote(RangeId range) const {
  RangeSender& sender = channel_.node().sender;
  const NodeId leaseholder = sender.likely_leaseholder(range);
  return leaseholder ? leaseholder != sender.node() : sender.has_peers();
}

bool ReadAhead::is_remote(BytesView key) const {
  const range::RangeDescriptor* range = channel_.node().sender.cached(key);
  return range != nullptr && is_remote(range->id);
}

// Rows that go from the write buffer into runs would be missing from the answers.
void ReadAhead::drop_if_outdated() {
  const bool moved = fetched_at_ != channel_.header.read_ts &&
                     !channel_.node().options.bugs.has<"fetched_past_refresh">();
  fetched_at_ = channel_.header.read_ts;
  if (!moved && !bulk_.has_runs()) return;
  newer_ = older_ = Answers();
  forget_locked();
}

const range::Response* ReadAhead::find(const Bytes& key) {
  drop_if_outdated();
  for (const Answers* answers : {&newer_, &older_}) {
    if (const auto at = answers->by_request.find(key); at != answers->by_request.end())
      return &at->second;
  }
  return nullptr;
}

void ReadAhead::keep(Bytes key, range::Response response) {
  drop_if_outdated();
  if (newer_.bytes > 2 * bytes_max_) older_ = std::exchange(newer_, Answers());
  newer_.bytes += sizeof response + key.size() + range::answer_bytes(response);
  newer_.by_request.emplace(std::move(key), std::move(response));
}

bool ReadAhead::postpone(const ReadOptions& options, RangeId range, uint64_t generation,
                         range::Request* request) {
  const bool rehearses = options.postpone == Postpone::kRehearsal;
  const bool locks = options.lock != LockMode::kNone;
  if ((locks && (rehearses || !is_locking_get(*request))) || given_up_ || bulk_.has_runs())
    return rehearses;
  if (!is_remote(range)) return false;
  Bytes key = encoding_of(request);
  if (find(key) != nullptr || locked_.contains(key)) return false;
  if (!has_room() || !postponed_keys_.insert(key).second) return true;
  auto batch = std::ranges::find_if(
      batches_, [&](const Batch& b) { return b.range == range && b.generation == generation; });
  if (batch == batches_.end()) batch = batches_.insert(batch, Batch{range, generation, {}, {}});
  batch->locks |= locks;
  batch->needed |= !rehearses;
  ++postponed_;
  postponed_bytes_ += key.size();
  batch->requests.push_back(*request);
  batch->keys.push_back(std::move(key));
  return true;
}

static Task<BatchResponse> answered_with(range::Response response) {
  BatchResponse out;
  out.responses.push_back(std::move(response));
  co_return out;
}

Task<BatchResponse> ReadAhead::send(const ReadOptions& options, RangeId range, uint64_t generation,
                                    range::Request request) {
  const bool rehearses = options.postpone == Postpone::kRehearsal;
  if (options.lock == LockMode::kNone && (rehearses || newer_.bytes > 0)) {
    Bytes key = encoding_of(&request);
    if (const range::Response* found = find(key)) {
      MARK("txn: a read was fetched ahead");
      return answered_with(*found);
    }
    if (rehearses) return send_and_keep(range, generation, std::move(request), std::move(key));
  } else if (options.lock != LockMode::kNone && !locked_.empty()) {
    drop_if_outdated();
    if (auto found = locked_.extract(encoding_of(&request))) {
      MARK("txn: a lock was fetched together with other reads");
      return answered_with(std::move(found.mapped()));
    }
  }
  return channel_.send_one(range, generation, std::move(request));
}

// A rehearsal reads this node's ranges at once. The real read need not do so again.
Task<BatchResponse> ReadAhead::send_and_keep(RangeId range, uint64_t generation,
                                             range::Request request, Bytes key) {
  const Timestamp at = channel_.header.read_ts;
  Task<BatchResponse> sending = channel_.send_one(range, generation, std::move(request));
  BatchResponse response = co_await sending;
  if (response.outcome == Outcome::kOk && at == channel_.header.read_ts)
    keep(std::move(key), response.responses[0]);
  co_return response;
}

Task<Status> ReadAhead::fetch(size_t bytes_max) {
  std::vector<Batch> batches = std::exchange(batches_, {});
  const size_t asked = std::exchange(postponed_, 0);
  postponed_keys_.clear();
  postponed_bytes_ = 0;
  bytes_max_ = bytes_max;
  runtime::Env& env = channel_.node().sender.env();
  if (runtime::fires(env.faults, runtime::FaultPoint::kSmallBatches))
    bytes_max_ = size_t{1} << env.random->below(12);
  // A single read can as well ask for itself.
  size_t answered = asked == 1 && batches[0].needed ? 1 : 0;
  for (int n = 0; answered < asked && !batches.empty() && n < kFetchRoundsMax; ++n)
    CO_RETURN_IF_ERROR(co_await send_round(&batches, &answered, n));
  MARK_IF(answered < asked, "txn: a fetch ahead leaves reads unanswered");
  requests_max_ = answered < asked ? std::max(answered, asked / 4) + 1
                                   : std::min(kRequestsMax, 2 * requests_max_);
  co_return Status();
}

Task<Status> ReadAhead::send_round(std::vector<Batch>* batches, size_t* answered, int n) {
  const Timestamp at = channel_.header.read_ts;
  const auto share = static_cast<uint32_t>(bytes_max_ / batches->size() + 1);
  std::vector<Task<BatchResponse>> sends;
  for (const Batch& b : *batches) {
    const uint64_t patience_ms = b.needed ? kRequestPatienceMs : kUncertainNeedPatienceMs;
    sends.push_back(
        channel_.send(b.range, b.generation, b.requests, channel_.token, patience_ms, share));
  }
  auto sending = runtime::when_all(channel_.node().sender.executor(), std::move(sends));
  std::vector<BatchResponse> answers = co_await sending;
  CO_RETURN_IF_ERROR(channel_.token.status());
  for (size_t i = 0; i < answers.size(); ++i) {
    const Batch& batch = (*batches)[i];
    const Status error = answers[i].error;
    // Such a range, or the holder of a lock, would keep the waiting reader as long again.
    if (batch.needed && error.code() == StatusCode::kUnavailable) co_return error;
    if (batch.locks && answers[i].outcome == Outcome::kError && !range::is_get_too_large(error)) {
      BatchResponse refusal = answers[i];
      CO_RETURN_IF_ERROR(co_await pacer_.prepare_resend(std::move(refusal), n));
    }
  }
  BatchResponse uncertain;
  for (BatchResponse& answer : answers) {
    given_up_ |= answer.outcome == Outcome::kError && !range::is_get_too_large(answer.error);
    if (answer.outcome == Outcome::kNeedTimestamp && answer.need > uncertain.need)
      uncertain = answer;
  }
  if (uncertain.need) {
    MARK("txn: a fetch ahead meets an uncertain row");
    CO_RETURN_IF_ERROR(co_await pacer_.prepare_resend(std::move(uncertain), n));
  }
  if (at != channel_.header.read_ts &&
      !channel_.node().options.bugs.has<"fetched_past_refresh">()) {
    *answered = 0;
    co_return Status();
  }
  std::vector<Batch> again;
  for (size_t i = 0; i < answers.size(); ++i) {
    Batch& batch = (*batches)[i];
    if (answers[i].outcome == Outcome::kNeedTimestamp) {
      again.push_back(std::move(batch));
      continue;
    }
    if (answers[i].outcome != Outcome::kOk) continue;
    *answered += answers[i].responses.size();
    drop_if_outdated();
    for (size_t k = 0; k < answers[i].responses.size(); ++k) {
      if (is_locking_get(batch.requests[k]))
        locked_.insert_or_assign(std::move(batch.keys[k]), std::move(answers[i].responses[k]));
      else
        keep(std::move(batch.keys[k]), std::move(answers[i].responses[k]));
    }
  }
  *batches = std::move(again);
  co_return Status();
}

void ReadAhead::forget() {
  if (!fetched_at_) return;  // nothing was ever postponed or kept
  batches_.clear();
  postponed_keys_.clear();
  postponed_ = postponed_bytes_ = 0;
  requests_max_ = kRequestsMax;
  given_up_ = false;
  newer_ = older_ = Answers();
  forget_locked();
  fetched_at_ = Timestamp();
}

}  // namespace quorate::txn
