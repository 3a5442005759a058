#include "sim/workloads/overwrite.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/sync.h"

namespace quorate::sim {

using node::KvNode;
using runtime::Instant;
using runtime::Random;
using runtime::Task;

// Lists a group while a commit of it is under way.
class Overwrite::Committing {
 public:
  Committing(std::multiset<uint64_t>& groups, uint64_t group)
      : groups_(groups), at_(groups.insert(group)) {}
  Committing(const Committing&) = delete;
  ~Committing() { groups_.erase(at_); }

 private:
  std::multiset<uint64_t>& groups_;
  const std::multiset<uint64_t>::iterator at_;
};

Overwrite::Overwrite(Random random)
    : KvWorkload(random),
      rows_(2 + random.below(kRowsMax - 2)),
      delete_chance_(0.1 * static_cast<double>(1 + random.below(5))),
      look_chance_(random.chance(0.5) ? 0.3 : 0.05),
      lock_chance_(random.chance(0.5) ? 0.5 : 0),
      shared_groups_(uint64_t{1} << random.below(6)),
      late_chance_(random.chance(0.4) ? 0.01 : 0),
      takes_turns_(random.chance(0.35)) {
  while (groups_.size() < shared_groups_) add_group();
}

uint64_t Overwrite::add_group() {
  // What is there before anybody has written: nothing.
  groups_.push_back({{true, Instant(), Instant(), Fate::kDone}});
  return groups_.size() - 1;
}

Task<Status> Overwrite::setup(KvNode* node) {
  std::map<Bytes, Bytes> rows;
  for (uint64_t group = 0; group < groups_.size(); ++group) rows[sim_row(kGates, group)] = "gate";
  co_return co_await insert_rows(node, std::move(rows));
}

KeySpan Overwrite::span_of(uint64_t group) const {
  return {sim_row(kTable, group * kRowsMax), sim_row(kTable, (group + 1) * kRowsMax)};
}

// Those whose commit lasts are the ones in doubt, and are drawn most often.
uint64_t Overwrite::draw_committing(Random& random) const {
  return *std::next(committing_.begin(), static_cast<ptrdiff_t>(random.below(committing_.size())));
}

Bytes Overwrite::split_key(Random& random) const {
  if (!committing_.empty() && random.chance(0.8)) {
    const uint64_t group = draw_committing(random);
    return sim_row(kTable, group * kRowsMax + 1 + random.below(rows_ - 1));
  }
  const uint64_t group = random.below(shared_groups_);
  if (random.chance(0.1)) return sim_row(kGates, group);
  return sim_row(kTable, group * kRowsMax + random.below(rows_));
}

Task<void> Overwrite::operate(KvNode* node, Random* random) {
  if (random->chance(late_chance_)) {
    co_await write_late(node, random);
  } else if (random->chance(look_chance_)) {
    const bool aims = !committing_.empty() && random->chance(0.5);
    const uint64_t group = aims ? draw_committing(*random) : random->below(shared_groups_);
    if (!is_left_alone(group)) co_await look_at(node, group, perhaps_past(node, random));
  } else {
    co_await write_any(node, random);
  }
}

Overwrite::Writer Overwrite::begin_writer(KvNode* node, uint64_t group, bool deletes) const {
  return {node->txn().begin({}), node->env().executor->now(), group, deletes};
}

Task<void> Overwrite::write_any(KvNode* node, Random* random) {
  // Some groups are written seldom, so that what was deleted there is collected.
  const uint64_t among = 1 + random->below(shared_groups_);
  const bool aims = !takes_turns_ && !committing_.empty() && random->chance(0.3);
  const uint64_t group = aims ? draw_committing(*random) : random->below(among);
  if (is_left_alone(group)) co_return;
  // A commit in doubt is seen before it is written over, so that a second one would be noticed.
  if (committing_.contains(group)) co_await look_at(node, group, {});
  Writer writer = begin_writer(node, group, random->chance(delete_chance_));
  writer.locks = random->chance(takes_turns_ ? 0.9 : lock_chance_);
  if (writer.locks && random->chance(0.7)) co_await pass_gate(node, group);
  co_await write(node, &writer);
}

// It begins before a deletion of its rows, and commits when that may have been collected. Nobody
// reads them meanwhile, so that the threshold alone can move it above the deletion.
Task<void> Overwrite::write_late(KvNode* node, Random* random) {
  const uint64_t group = add_group();
  Writer late = begin_writer(node, group, false);
  Writer deletion = begin_writer(node, group, true);
  co_await write(node, &deletion);
  const std::chrono::milliseconds pause(random->between(2'000, 12'000));
  const Status slept = co_await runtime::sleep_for(*node->env().executor, pause);
  if (slept.ok()) co_await write(node, &late);
}

// A read of the gate above a writer's timestamp: a staged commit is tried above it, and a commit in
// one range is not.
Task<void> Overwrite::pass_gate(KvNode* node, uint64_t group) {
  std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  std::vector<Bytes> gate{sim_row(kGates, group)};
  (void)co_await read_rows(txn.get(), std::move(gate), {});
  co_await txn->rollback();
}

Task<void> Overwrite::write(KvNode* node, Writer* writer) {
  const uint64_t group = writer->group, number = groups_[group].size();
  txn::Transaction* const txn = writer->txn.get();
  groups_[group].push_back({.deletes = writer->deletes, .began = writer->began});
  const char* const what = writer->deletes ? "delete" : "write";
  const Trail trail = this->trail(node->options().address, [&] {
    return fmt::format("{} {} of group {}", what, number, group);
  });
  Status done;
  for (;;) {
    trail.step([&] { return fmt::format("all {} rows; commit", rows_); });
    done = co_await write_all(txn, group, number, writer->locks);
    if (done.ok()) {
      const Committing committing(committing_, group);
      done = co_await txn->commit();
    }
    trail.done([&] { return done.ok() ? std::string("committed") : done.to_string(); });
    const bool again = co_await try_again(txn, done);
    if (!again) break;
  }
  trail.end(done);
  count(node->env(), done, what, number);
  if (done.code() == StatusCode::kAmbiguous) co_return;
  groups_[group][number].fate = done.ok() ? Fate::kDone : Fate::kFailed;
  if (!done.ok()) {
    co_await txn->rollback();
    co_return;
  }
  const Instant now = node->env().executor->now();
  groups_[group][number].ended = now;
  groups_[group][number].committed = txn->commit_timestamp();
  if (std::string wrong = judge_once(group, number); !wrong.empty()) violated(std::move(wrong));
  // A slow one may have been sent twice, and the next write would hide that.
  if (now - writer->began > std::chrono::milliseconds(200)) co_await look_at(node, group, {});
}

Task<Status> Overwrite::write_all(txn::Transaction* txn, uint64_t group, uint64_t number,
                                  bool locks) {
  txn->begin_statement();
  if (locks) {
    txn::ReadOptions options;
    options.lock = txn::LockMode::kExclusive;
    std::vector<Bytes> gate{sim_row(kGates, group)};
    Result<range::RowSet> read = co_await read_rows(txn, std::move(gate), options);
    if (!read.ok()) co_return read.status();
    txn->begin_statement();
  }
  const Bytes value = std::to_string(number);
  for (uint64_t i = 0; i < rows_; ++i) {
    const Bytes key = sim_row(kTable, group * kRowsMax + i);
    if (groups_[group][number].deletes)
      CO_RETURN_IF_ERROR(txn->remove(key, std::nullopt));
    else
      CO_RETURN_IF_ERROR(txn->put(key, value, range::kAllColumns, std::nullopt));
  }
  co_return Status();
}

Task<void> Overwrite::look_at(KvNode* node, uint64_t group, txn::TxnOptions options) {
  const Trail trail =
      this->trail(node->options().address, [&] { return fmt::format("look at group {}", group); });
  // Real-time order holds from the first attempt on: a restart is the same operation.
  Snapshot snapshot;
  if (!options.as_of && real_time()) snapshot.since = node->env().executor->now();
  Look wanted{"a look", "scan its rows", options, {}, {}, {}};
  wanted.read = [this, group, &snapshot](txn::Transaction* txn) -> Task<Result<Rows>> {
    std::vector<Bytes> gate{sim_row(kGates, group)};
    Result<range::RowSet> passed = co_await read_rows(txn, std::move(gate), {});
    Result<Rows> rows = co_await scan_rows(txn, span_of(group), &snapshot.versions);
    snapshot.at = txn->read_timestamp();
    if (!passed.ok()) co_return passed.status();
    co_return rows;
  };
  wanted.judge = [this, group, &snapshot](const Rows& rows) {
    return judge(group, rows, snapshot);
  };
  wanted.tell = [](const Rows& rows) { return fmt::format("{} rows", rows.size()); };
  co_await look(node, trail, std::move(wanted));
}

// Later versions of it prove nothing: a part that is undone writes the rows before it again.
std::string Overwrite::judge_once(uint64_t group, uint64_t number) const {
  const Write& w = groups_[group][number];
  if (w.seen >= w.committed) return {};
  return fmt::format("group {}: write {} took effect at {} and again at {}", group, number,
                     w.seen.to_string(), w.committed.to_string());
}

// Of a snapshot that shows write `number`.
std::string Overwrite::judge_timestamps(uint64_t group, uint64_t number, const Snapshot& snapshot) {
  Write& shown = groups_[group][number];
  shown.seen = std::min(shown.seen, *snapshot.versions.begin());
  if (std::string wrong = judge_once(group, number); !wrong.empty()) return wrong;
  const Timestamp at = shown.committed ? shown.committed : shown.seen;
  for (const Write& w : groups_[group]) {
    if (w.committed > at && w.committed <= snapshot.at)
      return fmt::format("group {}: write {} of {} is there, and another committed at {}", group,
                         number, at.to_string(), w.committed.to_string());
  }
  return {};
}

std::string Overwrite::judge(uint64_t group, const Rows& rows, const Snapshot& snapshot) {
  const std::optional<Instant> since = snapshot.since;
  const Group& writes = groups_[group];
  for (const auto& [key, value] : rows) {
    if (value != rows.begin()->second)
      return fmt::format("group {}: one row has \"{}\" and another \"{}\"", group,
                         rows.begin()->second, value);
  }
  if (!rows.empty() && rows.size() != rows_)
    return fmt::format("group {}: {} rows of {}", group, rows.size(), rows_);
  // Whoever ended before this is written over.
  Instant over;
  for (const Write& w : writes) {
    if (since && w.fate == Fate::kDone && w.ended < *since) over = std::max(over, w.began);
  }
  if (!rows.empty()) {
    const uint64_t number = std::stoull(rows.begin()->second);
    if (number >= writes.size() || writes[number].deletes)
      return fmt::format("group {}: {} was never written", group, number);
    if (writes[number].fate == Fate::kFailed)
      return fmt::format("group {}: write {} failed but its writes are visible", group, number);
    if (writes[number].ended < over)
      return fmt::format("group {}: write {} is there, and a later one had ended", group, number);
    return judge_timestamps(group, number, snapshot);
  }
  const bool may_be_empty = std::any_of(writes.begin(), writes.end(), [&](const Write& w) {
    return w.deletes && w.fate != Fate::kFailed && w.ended >= over;
  });
  return may_be_empty ? "" : fmt::format("group {}: its rows are lost", group);
}

Task<Result<std::string>> Overwrite::check(KvNode* node) {
  if (!violation().empty()) co_return violation();
  for (uint64_t group = 0; group < groups_.size(); ++group) {
    Snapshot snapshot;
    if (real_time()) snapshot.since = node->env().executor->now();
    CO_ASSIGN_OR_RETURN(auto rows, co_await read_all(node, span_of(group), &snapshot.versions));
    std::string wrong = judge(group, rows, snapshot);
    if (!wrong.empty()) co_return wrong;
  }
  co_return std::string();
}

}  // namespace quorate::sim
