#include "range/tracing/log_summary.h"

#include <fmt/format.h>

#include "range/eval/records.h"
#include "range/row_view.h"
#include "range/store/store.h"

namespace quorate::range {
namespace {

std::string merge_text(const MergeTrigger& step) {
  if (step.absorbed) return "range " + step.absorbed->id.to_string() + " is absorbed";
  if (step.state.frozen) return "frozen for range " + step.state.frozen->left.to_string();
  return step.state.pinned ? "the range serves, and its start is pinned" : "the range serves";
}

using storage::Keyspace;
using Operation = storage::WriteBatch::Op;

constexpr size_t kSummarizedEntriesMax = 1000, kSummarizedBytesMax = 8u << 20;
constexpr size_t kChangesListedMax = 8, kRowsRememberedMax = 20'000;

std::vector<uint64_t> changed_slots(BytesView before, BytesView after) {
  std::vector<uint64_t> slots;
  RowView a, b;
  if (!a.parse(before) || !b.parse(after)) return slots;
  for (uint32_t slot = 0; slot < b.count; ++slot) {
    const bool was_null = slot >= a.count || a.is_null(slot);
    BytesView x, y;
    const bool is_whole = (slot >= a.count || a.bytes(slot, &x)) && b.bytes(slot, &y);
    if (was_null != b.is_null(slot) || (is_whole && x != y)) slots.push_back(slot);
  }
  return slots;
}

// Takes entries in log order. An entry holds whole rows, so what it changed is found by comparing
// each with its previous version, from an earlier entry or from the store.
class EntryReader {
 public:
  explicit EntryReader(storage::Engine& engine) : engine_(engine) {}

  EntrySummary read(const LogEntry& entry, Timestamp gc_threshold) {
    gc_threshold_ = gc_threshold;
    out_ = EntrySummary();
    shared_ = false;
    out_.term = entry.term;
    out_.index = entry.index;
    out_.bytes = entry.payload->size();
    raft::ConfChange change;
    Command command;
    if (entry.kind == static_cast<uint8_t>(raft::EntryType::kConfChange)) {
      name("replicas", "a change of replicas ends");
      if (decode(*entry.payload, change).ok() && decode(change.context, command).ok())
        read_command(command);
    } else if (entry.payload->empty()) {
      name("leader", "a new leader begins its term");
    } else if (!decode(*entry.payload, command).ok()) {
      name("other", "unreadable");
    } else if (command.lease_term != entry.term) {
      name("other", "proposed under an earlier lease; changes nothing");
    } else {
      read_command(command);
    }
    return std::move(out_);
  }

 private:
  void name(std::string kind, std::string note = {}) {
    out_.kind = std::move(kind);
    out_.note = std::move(note);
  }

  // An entry that several transactions share names none.
  void belongs_to(const TxnId& txn) {
    shared_ = shared_ || (out_.txn && out_.txn != txn);
    out_.txn = shared_ ? TxnId() : txn;
  }

  void read_command(const Command& command) {
    out_.proposed = command.clock;
    if (const auto* split = std::get_if<SplitTrigger>(&command.trigger)) {
      name("split", "range " + split->right.id.to_string() + " splits off");
      out_.split_key = split->right.span.start;
    } else if (const auto* replicas = std::get_if<ReplicasTrigger>(&command.trigger)) {
      name("replicas", "replicas are on nodes " + replicas->descriptor.nodes_text());
    } else if (const auto* merge = std::get_if<MergeTrigger>(&command.trigger)) {
      name("merge", merge_text(*merge));
    } else if (std::holds_alternative<GcTrigger>(command.trigger)) {
      name("gc", "old row versions and transaction records may be removed");
    } else {
      read_operations(command.operations);
    }
  }

  void read_operations(BytesView operations) {
    bool versions = false, stages = false, resolves = false;
    std::string_view runs, record;
    for (storage::WriteBatchReader r(operations); r.next();) {
      if (r.op == Operation::kPutVersion || r.op == Operation::kDeleteVersion) {
        versions = true;
        read_version(r);
      } else if (r.op == Operation::kPublishRun) {
        runs = "rows of a large transaction become visible";
        rows_.clear();
      } else if (r.keyspace == Keyspace::kRun && runs.empty()) {
        runs = r.op == Operation::kPut ? "rows of a large transaction are stored, not yet visible"
                                       : "rows of a large transaction are discarded";
      } else if (r.keyspace == Keyspace::kIntent && r.op == Operation::kPut) {
        stages = true;
        read_intent(r.key, r.value);
      } else if (r.keyspace == Keyspace::kIntent) {
        resolves = true;
        if (const auto by = staged_by_.extract(Bytes(r.key)); by) belongs_to(by.mapped());
      } else if (r.keyspace == Keyspace::kTxnRecord && r.op == Operation::kPut) {
        record = read_record(r.key, r.value);
      }
    }
    if (!runs.empty()) return name("bulk", std::string(runs));
    if (stages) return name("stage");
    if (resolves) return name("resolve", versions ? "" : "staged writes or locks are removed");
    if (versions) return name("commit");
    if (shared_) return name("record", "records of several transactions change");
    if (!record.empty()) return name("record", fmt::format("the transaction is {}", record));
    name("other", "internal records change");
  }

  std::string_view read_record(BytesView key, BytesView value) {
    Bytes anchor;
    TxnId txn;
    const Result<TxnRecord> record = parse_record(value);
    if (!record.ok() || !parse_txn_record_key(key, anchor, txn)) return {};
    belongs_to(txn);
    if (record->status == TxnStatus::kCommitted)
      return record->keys.empty() ? "committed and cleaned up" : "committed";
    return record->status == TxnStatus::kAborted ? "aborted" : "in progress";
  }

  void read_version(const storage::WriteBatchReader& r) {
    const bool deleted = r.op == Operation::kDeleteVersion;
    add_change(deleted ? RowChangeKind::kDelete : RowChangeKind::kUpsert, r.key, r.value, r.ts);
    if (rows_.size() >= kRowsRememberedMax) rows_.clear();
    rows_[Bytes(r.key)] = deleted ? std::optional<Bytes>() : Bytes(r.value);
  }

  void read_intent(BytesView key, BytesView value) {
    const Result<Intent> intent = parse_intent(value);
    if (!intent.ok()) return;
    if (staged_by_.size() >= kRowsRememberedMax) staged_by_.clear();
    staged_by_[Bytes(key)] = intent->txn;
    belongs_to(intent->txn);
    const RowChangeKind kind = intent->deleted ? RowChangeKind::kDelete : RowChangeKind::kUpsert;
    add_change(intent->lock_only ? RowChangeKind::kLock : kind, key, intent->value, intent->ts);
  }

  void add_change(RowChangeKind kind, BytesView key, BytesView value, Timestamp ts) {
    if (out_.changes.size() >= kChangesListedMax) {
      ++out_.more_changes;
      return;
    }
    RowChange& change = out_.changes.emplace_back(RowChange{kind, Bytes(key), {}});
    std::optional<Bytes> before;
    if (kind != RowChangeKind::kUpsert || !find_previous(key, ts, &before)) return;
    change.kind = before ? RowChangeKind::kUpdate : RowChangeKind::kInsert;
    if (before) change.slots = changed_slots(*before, value);
  }

  // False: unknown.
  bool find_previous(BytesView key, Timestamp ts, std::optional<Bytes>* value) const {
    if (const auto known = rows_.find(key); known != rows_.end()) {
      *value = known->second;
      return true;
    }
    if (ts <= gc_threshold_) return false;
    const auto view = engine_.view();
    const auto version = view->get(key, ts.prev());
    if (version.ok() && *version && !(*version)->deleted) *value = Bytes((*version)->value);
    return version.ok();
  }

  storage::Engine& engine_;
  Timestamp gc_threshold_;
  EntrySummary out_;
  bool shared_ = false;
  std::map<Bytes, std::optional<Bytes>, std::less<>> rows_;
  std::map<Bytes, TxnId> staged_by_;
};

}  // namespace

runtime::Task<Result<ReplicaLog>> summarize_log(Store* store, RangeId range) {
  const Status absent = not_found("no replica of range " + range.to_string());
  Replica* replica = store->find(range);
  if (replica == nullptr || !replica->started()) co_return absent;
  storage::LogStore& log = store->engine().log();
  ReplicaLog out;
  out.node = replica->node();
  out.durable = log.durable_index(range);
  out.committed = replica->group().core().log().committed();
  std::vector<LogEntry> entries;  // newest first
  size_t bytes = 0;
  for (LogIndex at = log.last_index(range); at >= log.first_index(range); at = at.prev()) {
    const auto fetched = co_await log.fetch(range, at, at.next(), 1);
    if (!fetched.ok() || fetched->empty()) break;  // truncated meanwhile
    bytes += entries.emplace_back(fetched->front()).bytes();
    if (entries.size() >= kSummarizedEntriesMax || bytes >= kSummarizedBytesMax) break;
    co_await runtime::yield(*store->env().executor);
  }
  EntryReader reader(store->engine());
  for (; !entries.empty(); entries.pop_back()) {
    replica = store->find(range);
    if (replica == nullptr) co_return absent;
    out.entries.push_back(reader.read(entries.back(), replica->gc_threshold()));
    co_await runtime::yield(*store->env().executor);
  }
  co_return std::move(out);
}

}  // namespace quorate::range
