#include "sim/workloads/changes.h"

#include <fmt/format.h>

#include "txn/history/change_reader.h"

namespace quorate::sim {

using node::KvNode;
using runtime::Random;
using runtime::Task;
using txn::ChangeReader;

namespace {

Task<void> dawdle(KvNode* node, Random* random, double chance, uint64_t most_ms) {
  if (!random->chance(chance)) co_return;
  const runtime::Duration pause = std::chrono::milliseconds(random->below(most_ms));
  (void)co_await runtime::sleep_for(*node->env().executor, pause);
}

Status write_recorded(txn::Transaction* txn, ChangeRecord::Commit* commit, const Bytes& key,
                      const ChangeRecord::Value& value, Timestamp base) {
  commit->writes[key] = value;
  return value ? txn->put(key, *value, range::kAllColumns, base) : txn->remove(key, base);
}

int64_t number_in(const range::RowSet& rows, size_t i) {
  return rows.present(i) ? std::stoll(Bytes(rows.value(i))) : 0;
}

}  // namespace

Changes::Changes(Random random)
    : KvWorkload(random),
      rows_(4 + random.below(30)),
      padding_(random.below(200)),
      read_chance_(random.chance(0.3) ? 0.03 : 0.3),
      load_chance_(random.chance(0.5) ? 0.02 : 0.1) {}

Task<Status> Changes::setup(KvNode* node) {
  followed_ = node->clock().now();
  co_return Status();
}

Bytes Changes::split_key(Random& random) const {
  const uint64_t table = kAccounts + random.below(4);
  const uint64_t rows = table == kReceipts ? writes_ : table == kLoaded ? loaded_ : rows_;
  return sim_row(table, random.below(rows + 1));
}

Task<void> Changes::operate(KvNode* node, Random* random) {
  if (random->chance(read_chance_)) {
    Task<Status> reading = random->chance(0.7) ? follow(node, random) : look_back(node, random);
    const Status done = co_await reading;
    if (!done.ok()) count(node->env(), done, "a change read", 0);
    co_return;
  }
  const uint64_t number = writes_++;
  const Status done = co_await write(node, random, number);
  count(node->env(), done, "commit", number);
}

Task<Status> Changes::write(KvNode* node, Random* random, uint64_t number) {
  const std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  co_await dawdle(node, random, 0.01, 4'000);  // so that closing passes it
  Commit commit;
  commit.receipt = sim_row(kReceipts, number);
  if (random->chance(load_chance_)) {
    CO_RETURN_IF_ERROR(co_await load(txn.get(), &commit));
  } else if (random->chance(0.5)) {
    CO_RETURN_IF_ERROR(co_await transfer(txn.get(), random, &commit));
  } else {
    CO_RETURN_IF_ERROR(co_await overwrite(txn.get(), random, &commit));
  }
  txn->begin_statement();
  CO_RETURN_IF_ERROR(write_recorded(txn.get(), &commit, commit.receipt, "done", Timestamp()));
  co_await think(node->env(), random);
  if (random->chance(0.03)) co_return aborted("given up");
  Commit& sent = record_.commits[number] = std::move(commit);
  txn->note_results_seen();
  const Timestamp asked = node->clock().peek();
  const Status done = co_await txn->commit();
  if (done.ok()) sent.acknowledged = txn->commit_timestamp();
  if (done.ok() && real_time() &&
      txn->commit_timestamp().add_micros(node->clock().max_offset_micros()) < asked) {
    violated(fmt::format("commit {} was asked for at {}, but the history has it from {} on", number,
                         asked.to_string(), txn->commit_timestamp().to_string()));
  }
  sent.failed = !done.ok() && done.code() != StatusCode::kAmbiguous;
  co_return done;
}

Task<Status> Changes::transfer(txn::Transaction* txn, Random* random, Commit* commit) {
  const uint64_t from = random->below(rows_ - 1), to = from + 1 + random->below(rows_ - 1 - from);
  const std::vector<Bytes> keys{sim_row(kAccounts, from), sim_row(kAccounts, to)};
  txn::ReadOptions options;
  if (random->chance(0.5)) options.lock = txn::LockMode::kExclusive;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await read_rows(txn, keys, options));
  const int64_t amount = random->between(1, 1'000);
  for (size_t i = 0; i < keys.size(); ++i) {
    const Bytes balance = value_of(number_in(rows, i) + (i == 0 ? -amount : amount));
    CO_RETURN_IF_ERROR(write_recorded(txn, commit, keys[i], balance, rows.ts(i)));
  }
  co_return Status();
}

Task<Status> Changes::overwrite(txn::Transaction* txn, Random* random, Commit* commit) {
  const bool of_loads = loaded_ > 0 && random->chance(0.3);
  const uint64_t first = random->below(of_loads ? loaded_ : rows_);
  std::vector<Bytes> keys(1 + random->below(of_loads ? 2 : 6));
  for (size_t i = 0; i < keys.size(); ++i)
    keys[i] = sim_row(of_loads ? kLoaded : kScratch, first + i);
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await read_rows(txn, keys, plain));
  for (size_t i = 0; i < keys.size(); ++i) {
    ChangeRecord::Value value;
    if (!of_loads && random->chance(0.6)) value = value_of(random->between(0, 1'000'000));
    if (!value && !rows.present(i)) continue;
    CO_RETURN_IF_ERROR(write_recorded(txn, commit, keys[i], value, rows.ts(i)));
  }
  co_return co_await txn->relieve();
}

Task<Status> Changes::load(txn::Transaction* txn, Commit* commit) {
  for (uint64_t i = 0; i < kRowsOfLoad; ++i, ++loaded_) {
    const Bytes key = sim_row(kLoaded, loaded_), value = value_of(static_cast<int64_t>(loaded_));
    commit->writes[key] = value;
    CO_RETURN_IF_ERROR(txn->load(key, value, true));
  }
  co_return co_await txn->settle();
}

Task<Status> Changes::follow(KvNode* node, Random* random) {
  CO_ASSIGN_OR_RETURN(Timestamp upto, co_await ChangeReader::choose_upto(&node->router()));
  if (random->chance(0.3) && node->clock().trusted()) upto = node->clock().now();
  Window window;
  window.spans.push_back(all_tables());
  window.after = std::min(followed_, upto);
  window.upto = upto;
  const Status done = co_await read(node, random, std::move(window));
  if (done.ok() || ChangeReader::overtaken(done)) followed_.forward(upto);
  co_return done;
}

Task<Status> Changes::look_back(KvNode* node, Random* random) {
  Window window;
  CO_ASSIGN_OR_RETURN(window.upto, co_await ChangeReader::choose_upto(&node->router()));
  if (random->chance(0.6)) window.upto = window.upto.add_micros(-random->between(0, 10'000'000));
  window.after = window.upto.add_micros(-random->between(0, 3'000'000));
  std::set<Bytes> borders{all_tables().end};
  for (uint64_t n = random->below(4); n > 0; --n) borders.insert(split_key(*random));
  Bytes start = all_tables().start;
  for (const Bytes& end : borders) {
    if (random->chance(0.7)) window.spans.push_back({start, end});
    start = end;
  }
  co_return co_await read(node, random, std::move(window));
}

Task<Status> Changes::read(KvNode* node, Random* random, Window window) {
  const Trail trail = this->trail(node->options().address, [&] {
    return fmt::format("changes in ({}, {}]", window.after.to_string(), window.upto.to_string());
  });
  ChangeReader reader(node->router(), window.spans, window.after, window.upto,
                      size_t{256} << random->below(12));
  const runtime::CancelToken none;
  Status done;
  for (;;) {
    const Result<range::RowSet> rows = co_await reader.next(none);
    done = rows.status();
    if (done.code() == StatusCode::kUnavailable && random->chance(0.5)) continue;
    if (!done.ok() || rows->size() == 0) break;
    for (size_t i = 0; i < rows->size(); ++i) {
      window.changes.push_back({Bytes(rows->key(i)), rows->ts(i), std::nullopt});
      if (rows->present(i)) window.changes.back().value = Bytes(rows->value(i));
    }
    co_await dawdle(node, random, 0.01, 2'000);
  }
  trail.end(done);
  const int64_t kept = node->txn().least_history / std::chrono::microseconds(1) -
                       2 * node->clock().max_offset_micros();
  if (ChangeReader::overtaken(done) && real_time() &&
      window.after > node->clock().now().add_micros(-kept))
    violated("a change read from " + window.after.to_string() + " is overtaken within the history");
  if (done.ok()) record_.windows.push_back(std::move(window));
  co_return done;
}

Task<Result<std::string>> Changes::judge(KvNode* node) {
  const std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  std::map<Bytes, Timestamp> stamps;
  int64_t total = 0;
  txn::ScanOptions options;
  options.span = {sim_table(kAccounts).start, sim_table(kReceipts).end};
  while (!options.span.empty()) {
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &options.span));
    for (size_t i = 0; i < rows.size(); ++i) {
      stamps.emplace(rows.key(i), rows.ts(i));
      if (sim_table(kAccounts).contains(rows.key(i))) total += number_in(rows, i);
    }
  }
  if (total != 0) co_return fmt::format("the accounts add up to {}", total);
  co_return record_.judge(stamps);
}

// The deletion is the newest version of its bucket, and is read when only a checkpoint has it.
Task<Status> Changes::read_lone_deletion(KvNode* node, Random* random) {
  constexpr runtime::Duration kUntilUnlisted = std::chrono::seconds(25);
  const std::unique_ptr<txn::Transaction> holds_history = node->txn().begin({});
  holds_history->begin_statement();
  const std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  txn::ScanOptions options;
  options.span = {sim_table(kScratch).start, all_tables().end};
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &options.span));
  if (rows.size() == 0) co_return Status();
  Commit commit;
  CO_RETURN_IF_ERROR(write_recorded(txn.get(), &commit, Bytes(rows.key(0)), {}, rows.ts(0)));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  commit.acknowledged = txn->commit_timestamp();
  followed_ = commit.acknowledged.prev();
  record_.commits[writes_++] = std::move(commit);
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*node->env().executor, kUntilUnlisted));
  co_return co_await follow(node, random);
}

// In a healed cluster a reader must reach the present.
Task<Result<std::string>> Changes::check(KvNode* node) {
  constexpr int kTries = 100;
  Random random(writes_);
  Status followed = co_await follow(node, &random);
  for (int n = 0; n < kTries && !followed.ok(); ++n) {
    co_await dawdle(node, &random, 1, 400);
    followed = co_await follow(node, &random);
  }
  CO_RETURN_IF_ERROR(followed);
  if (random.chance(0.3)) (void)co_await read_lone_deletion(node, &random);
  if (!violation().empty()) co_return violation();
  Result<std::string> verdict = co_await judge(node);
  for (int n = 0; n < kTries && !verdict.ok(); ++n) {
    co_await dawdle(node, &random, 1, 400);
    verdict = co_await judge(node);
  }
  co_return verdict;
}

}  // namespace quorate::sim
