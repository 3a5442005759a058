#include "txn/bulk/run_writer.h"

#include <algorithm>

#include "base/mark.h"
#include "range/keys.h"
#include "txn/commit/ender.h"
#include "txn/retry.h"

namespace quorate::txn {

using range::BatchResponse;
using range::LayRunRequest;
using range::LayRunResponse;
using range::Outcome;
using range::Request;
using range::RunRef;
using range::TxnHeader;
using range::TxnStatus;
using runtime::Task;
using storage::RunRow;

namespace {

// Runs that are on their way beside each other, and the bytes after which no further one goes.
constexpr size_t kBeside = 4, kBesideBytes = 8u << 20;
// A run is checked, and later published, in one step of the store. But a range takes only so many
// runs (limits::kRangeRunsMax), so those of a very large load are bounded by their bytes alone.
constexpr size_t kRunRowsMax = 2048, kShortRunsMax = 2000;
constexpr size_t kPrefixBytes = 7;  // table and index, with the keyspace's own byte
constexpr auto kHeartbeat = std::chrono::seconds(1);
// Longer than kRefusalPatience: the runs of many loads may compete for one range.
constexpr auto kRunRefusalPatience = std::chrono::seconds(10);
constexpr int kResolveTriesMax = 40;

// One that the session has ended is not kept alive. The record is asked for as of the time it was
// first made: one that was aborted and collected meanwhile is not made again (safety: record-mark).
Task<void> keep_alive(NodeParts* node, TxnHeader header, Timestamp begun) {
  for (;;) {
    Status slept = co_await runtime::sleep_for(node->sender.executor(), kHeartbeat);
    if (!slept.ok() || !node->open.contains(header.id)) co_return;
    Status beat = co_await keep_pending(*node, header, begun);
    if (beat.code() == StatusCode::kAborted) {
      MARK("txn: a heartbeat finds its transaction aborted");
      co_return;  // the commit will find out
    }
  }
}

// A local range evaluates a run in its sender's step, so each run gets a step of its own.
Task<Status> after_yields(runtime::Executor* executor, size_t yields, Task<Status> task) {
  for (size_t n = 0; n < yields; ++n) co_await runtime::yield(*executor);
  co_return co_await task;
}

}  // namespace

BytesView RunWriter::index_of(BytesView key) {
  const bool table = !key.empty() && key.front() == range::keys::kTablePrefix;
  return key.substr(0, table ? kPrefixBytes : 1);
}

void RunWriter::add(const RunRow& row) {
  const BytesView prefix = index_of(row.key);
  if (last_pile_ == nullptr || prefix != last_prefix_) {
    auto it = piles_.find(prefix);
    if (it == piles_.end()) it = piles_.emplace(Bytes(prefix), RowPile()).first;
    last_pile_ = &it->second;
    last_prefix_ = it->first;
  }
  RowPile& pile = *last_pile_;
  const size_t before = pile.bytes();
  pile.add(row);
  piled_ += pile.bytes() - before;
  if (pile.came_sorted() && pile.bytes() >= kBeside * run_bytes()) sorted_full_ = true;
}

void RunWriter::clear() {
  piles_.clear();
  locks_.clear();
  last_pile_ = nullptr;
  piled_ = 0;
  sorted_full_ = false;
}

RunWriter::Piles RunWriter::take_piles() {
  Piles out{std::move(piles_), piled_, sorted_full_};
  clear();
  return out;
}

void RunWriter::put_back(Piles piles) {
  CHECK(empty());
  piles_ = std::move(piles.piles);
  piled_ = piles.bytes;
  sorted_full_ = piles.sorted_full;
  last_pile_ = nullptr;
}

bool RunWriter::sent_after(uint64_t sequence) const {
  return std::any_of(laid_.begin(), laid_.end(),
                     [&](const RunRef& r) { return r.sequence > sequence; });
}

// Sorts the pile where it must, and cuts it into runs, one a step.
Task<Status> RunWriter::cut_pile(RowPile* pile, std::vector<Cut>* out, WriteBuffer* numbers,
                                 uint64_t fixed) {
  const size_t whole = run_bytes();
  const size_t rows_max = laid_.size() < kShortRunsMax ? kRunRowsMax : SIZE_MAX;
  CO_RETURN_IF_ERROR(co_await pile->sort(&channel_.node().sender.executor()));
  storage::RunBuilder builder;
  Cut cut;
  BytesView last;
  auto finish = [&] {
    cut.last = last;
    cut.rows = builder.rows();
    cut.body = builder.finish();
    cut.sequence = fixed != 0 ? fixed : numbers->next_sequence();
    out->push_back(std::move(cut));
    cut = Cut();
  };
  for (size_t i = 0; i < pile->size(); ++i) {
    BytesView encoded;
    const RunRow row = pile->row(i, &encoded);
    const bool may_repeat = !pile->came_sorted() && i + 1 < pile->size();
    if (const RunRow next = may_repeat ? pile->row(i + 1) : RunRow();
        may_repeat && next.key == row.key) {
      if (next.absent && !row.deleted) {
        MARK("txn: a load has one key twice");
        taken_ = {Bytes(next.key), Bytes(next.value)};
        co_return Status(StatusCode::kAlreadyExists, sqlstate::kUniqueViolation, "duplicate key");
      }
      continue;
    }
    // A large row may fill a log entry alone.
    if (builder.rows() > 0 && encoded.size() > limits::kRunBytes) finish();
    if (builder.rows() == 0) {
      cut.first = row.key;
      builder.reserve(0, std::max(std::min(whole, pile->bytes()), encoded.size()) + 1024);
    }
    builder.add(encoded);
    last = row.key;
    if (builder.bytes() < whole && builder.rows() < rows_max) continue;
    finish();
    co_await runtime::yield(channel_.node().sender.executor());
  }
  if (builder.rows() > 0) finish();
  piled_ -= pile->bytes();
  pile->clear();
  co_return Status();
}

Task<Status> RunWriter::send(bool all, WriteBuffer* numbers, uint64_t fixed) {
  runtime::Executor& executor = channel_.node().sender.executor();
  while (!empty() && (all || full())) {
    std::vector<Cut> cuts;
    const bool everything = all || has_too_much();
    sorted_full_ = false;
    for (auto& entry : piles_) {
      RowPile& pile = entry.second;
      const size_t least = pile.came_sorted() ? kBeside * run_bytes() : bytes_max() / 4;
      if (pile.size() == 0 || (!everything && pile.bytes() < least)) continue;
      CO_RETURN_IF_ERROR(co_await cut_pile(&pile, &cuts, numbers, fixed));
    }
    if (cuts.empty()) co_return Status();
    if (!begun_) {
      // Every later lock holds a copy of the anchor.
      const auto length = [](const Cut& c) {
        return std::max(c.first.size(), limits::kShortKeyBytesMax);
      };
      Bytes anchor = std::ranges::min_element(cuts, {}, length)->first;
      CO_RETURN_IF_ERROR(co_await begin(std::move(anchor)));
    }
    for (size_t i = 0; i < cuts.size();) {
      std::vector<Task<Status>> sends;
      for (size_t bytes = 0; i < cuts.size() && sends.size() < kBeside && bytes < kBesideBytes;
           ++i) {
        bytes += cuts[i].body.size();
        sends.push_back(after_yields(&executor, sends.size() + 1, lay(std::move(cuts[i]))));
      }
      std::vector<Status> sent = co_await runtime::when_all(executor, std::move(sends));
      for (Status& s : sent) {
        if (!s.ok()) co_return std::move(s);
      }
    }
  }
  locks_.clear();
  co_return Status();
}

Task<Status> RunWriter::begin(Bytes first_key) {
  NodeParts& node = channel_.node();
  TxnHeader& header = channel_.header;
  // A locked key may be a prefix of a split key, which a row's is not (safety: true-anchor).
  header.anchor = std::move(first_key);
  begun_ = true;
  const Timestamp begun = node.sender.clock().now();
  Status beat = co_await keep_pending(node, header, begun);
  if (beat.code() == StatusCode::kAmbiguous) beat = unavailable(beat.message());
  if (!beat.ok()) co_return beat;
  node.background.spawn(keep_alive(&node, header, begun));
  co_return Status();
}

Task<Status> RunWriter::lay(Cut cut) {
  NodeParts& node = channel_.node();
  RangeSender& sender = node.sender;
  int lost = 0, moved = 0;
  uint64_t accepted = accepted_;
  const runtime::Instant patient_until = sender.executor().now() + kRunRefusalPatience;
  // Known before it is sent: it may lie there and its answer be lost.
  laid_.push_back({cut.sequence, cut.first, cut.last});
  for (int n = 0;; ++n) {
    Result<Target> target = co_await sender.locate(cut.first, channel_.token);
    if (!target.ok()) co_return target.status();
    if (!target->span.contains(cut.last)) {
      std::erase_if(laid_, [&](const RunRef& r) {
        return r.sequence == cut.sequence && r.first == cut.first;
      });
      MARK("txn: a run reaches over its range's end");
      co_return co_await lay_parts(std::move(cut), target->span);
    }
    LayRunRequest request{cut.sequence, cut.first, cut.last, cut.body, {}};
    for (auto at = locks_.lower_bound(cut.first); at != locks_.end() && at->first <= cut.last; ++at)
      request.locks.push_back({at->first, at->second});
    if (cut.body.size() > kOwnStepBytes) co_await runtime::yield(sender.executor());
    std::vector<Request> requests;
    requests.emplace_back(std::move(request));
    BatchResponse response =
        co_await channel_.send(target->id, target->generation, std::move(requests), channel_.token);
    if (response.outcome == Outcome::kOk) {
      ++accepted_;
      auto& answer = std::get<LayRunResponse>(response.responses[0]);
      if (answer.taken) {
        MARK("txn: a row of a load is there already");
        auto run = storage::RunReader::open(cut.body);
        std::optional<RunRow> row;
        if (run.ok()) row = run->find(*answer.taken);
        taken_ = {std::move(*answer.taken), row ? Bytes(row->value) : Bytes()};
        co_return Status(StatusCode::kAlreadyExists, sqlstate::kUniqueViolation, "duplicate key");
      }
      co_return Status();
    }
    Status s = channel_.token.status();
    if (!s.ok()) co_return s;
    if (response.outcome == Outcome::kRangeMismatch) {
      if (++moved > kRegroupsMax)
        co_return unavailable("range lookup did not stabilize during a write");
    } else {
      if (response.outcome != Outcome::kError)
        co_return internal_error("no response to a bulk write");
      const StatusCode code = response.error.code();
      const bool waited = code == StatusCode::kDeadlineExceeded &&
                          response.error.sqlstate() != sqlstate::kLockNotAvailable;
      const bool unknown = code == StatusCode::kAmbiguous || code == StatusCode::kUnavailable;
      MARK_IF(unknown, "txn: the answer to a run is lost");
      // A busy range may have refused it for the others that are sent beside it.
      if (std::exchange(accepted, accepted_) != accepted_) lost = 0;
      const bool busy = is_passing_refusal(response) && sender.executor().now() < patient_until;
      // Laid twice it is there once.
      if (!waited && !busy && (!unknown || ++lost >= kCommitSendsMax)) {
        if (code == StatusCode::kAmbiguous) co_return unavailable(response.error.message());
        co_return std::move(response.error);
      }
    }
    s = co_await runtime::sleep_for(sender.executor(), backoff(n, node.random), channel_.token);
    if (!s.ok()) co_return s;
  }
}

// A run that reaches over its range's end: its part there, and then that of each further range.
Task<Status> RunWriter::lay_parts(Cut cut, KeySpan range) {
  Result<storage::RunReader> run = storage::RunReader::open(cut.body);
  CHECK(run.ok());
  storage::RunBuilder builder;
  Bytes encoded;
  for (size_t i = 0; i < run->rows();) {
    Cut part;
    part.sequence = cut.sequence;
    part.first = run->row(i).key;
    if (i > 0) {
      CO_ASSIGN_OR_RETURN(Target target,
                          co_await channel_.node().sender.locate(part.first, channel_.token));
      range = std::move(target.span);
    }
    for (; i < run->rows(); ++i) {
      const RunRow row = run->row(i);
      if (!range.contains(row.key)) break;
      part.last.assign(row.key);
      encoded.clear();
      storage::append_run_row(row, encoded);
      builder.add(encoded);
    }
    part.rows = builder.rows();
    CHECK(part.rows > 0);
    part.body = builder.finish();
    CO_RETURN_IF_ERROR(co_await lay(std::move(part)));
  }
  co_return Status();
}

std::vector<RunRef> RunWriter::laid() const {
  std::vector<RunRef> out;
  for (const RunRef& r : laid_) {
    if (!channel_.header.own.undid(r.sequence)) out.push_back(r);
  }
  std::sort(out.begin(), out.end(), [](const RunRef& a, const RunRef& b) {
    return a.first != b.first ? a.first < b.first : a.sequence < b.sequence;
  });
  return out;
}

// One span an index, from its least key to its greatest.
std::vector<KeySpan> RunWriter::spans() const {
  std::map<BytesView, KeySpan> by_prefix;
  for (const RunRef& r : laid_) {
    KeySpan& span = by_prefix[index_of(r.first)];
    const Bytes end = key_successor(r.last);
    if (span.end.empty() || r.first < span.start) span.start = r.first;
    if (span.end.empty() || end > span.end) span.end = end;
  }
  std::vector<KeySpan> out;
  for (auto& [prefix, span] : by_prefix) out.push_back(std::move(span));
  return out;
}

namespace {

Task<BatchResponse> resolve_in(NodeParts* node, Target target, TxnHeader header,
                               range::ResolveRunsRequest request) {
  for (;;) {
    range::BatchRequest batch;
    batch.range = target.id;
    batch.generation = target.generation;
    batch.txn = header;
    batch.requests.emplace_back(request);
    BatchResponse response = co_await node->sender.send(std::move(batch), {});
    if (response.outcome != Outcome::kOk) co_return response;
    if (std::get<range::ResolveRunsResponse>(response.responses[0]).left == 0) co_return response;
  }
}

}  // namespace

Task<bool> resolve_runs(NodeParts* node, TxnHeader header, std::vector<KeySpan> spans,
                        TxnStatus status, Timestamp commit_ts) {
  for (int n = 0; n < kResolveTriesMax && !spans.empty(); ++n) {
    if (n > 0) (void)co_await runtime::sleep_for(node->sender.executor(), backoff(n, node->random));
    std::vector<range::ReadSpan> reads;
    for (const KeySpan& s : spans) reads.push_back({s, Timestamp(), range::kAllColumns});
    Result<std::vector<SpanGroup>> groups = co_await node->sender.group_spans(std::move(reads), {});
    if (!groups.ok()) continue;
    std::vector<Task<BatchResponse>> sends;
    std::vector<KeySpan> parts;
    for (const SpanGroup& g : *groups) {
      for (const range::ReadSpan& r : g.reads) {
        range::ResolveRunsRequest request{header.id, r.span, status, commit_ts};
        parts.push_back(r.span);
        sends.push_back(resolve_in(node, g.target, header, std::move(request)));
      }
    }
    std::vector<BatchResponse> answers =
        co_await runtime::when_all(node->sender.executor(), std::move(sends));
    // The whole span again: a merge may have taken away the borders at which it was cut.
    std::erase_if(spans, [&](const KeySpan& span) {
      for (size_t i = 0; i < answers.size(); ++i)
        if (answers[i].outcome != Outcome::kOk && span.overlaps(parts[i])) return false;
      return true;
    });
    MARK_IF(!spans.empty(), "txn: runs of an ended transaction are left");
  }
  co_return spans.empty();
}

}  // namespace quorate::txn
