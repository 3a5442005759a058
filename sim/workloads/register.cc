#include "sim/workloads/register.h"

#include <fmt/format.h>

#include "range/keys.h"
#include "runtime/sync.h"

namespace quorate::sim {

namespace {
uint64_t value_of(const range::RowSet& rows) {
  return rows.present(0) ? std::strtoull(Bytes(rows.value(0)).c_str(), nullptr, 10) : ~uint64_t{0};
}

// A row changes just after it was read. Then its lease goes round, and it is read again.
runtime::Task<Status> read_beside_moves(node::KvNode* node, Bytes key) {
  const std::vector<Bytes> keys{key};
  const txn::ReadOptions plain;
  const std::unique_ptr<txn::Transaction> reader = node->txn().begin({});
  reader->begin_statement();
  CO_ASSIGN_OR_RETURN(const range::RowSet before, co_await read_rows(reader.get(), keys, plain));
  const std::unique_ptr<txn::Transaction> writer = node->txn().begin({});
  writer->begin_statement();
  CO_RETURN_IF_ERROR(
      writer->put(key, std::to_string(value_of(before) + 1), range::kAllColumns, before.ts(0)));
  CO_RETURN_IF_ERROR(co_await writer->commit());
  for (uint32_t to = 1; to <= 3; ++to) {
    range::BatchRequest move;
    move.requests.emplace_back(range::TransferLeaseRequest{NodeId(to)});
    (void)co_await node->system().send(key, std::move(move));
  }
  reader->begin_statement();
  CO_ASSIGN_OR_RETURN(const range::RowSet after, co_await read_rows(reader.get(), keys, plain));
  if (value_of(after) != value_of(before)) co_return internal_error("its snapshot has changed");
  co_return Status();
}
}  // namespace

using node::KvNode;
using runtime::Random;
using runtime::Task;

Register::Register(Random random)
    : KvWorkload(random),
      keys_(2 + random.below(6)),
      swap_chance_(random.chance(0.5) ? 0.5 : 0.2),
      slow_chance_(random.chance(0.5) ? 0.03 : 0) {}

Task<Status> Register::setup(KvNode* node) {
  std::map<Bytes, Bytes> rows;
  for (uint64_t i = 0; i < keys_; ++i) rows[sim_row(kTable, i)] = "0";
  co_return co_await insert_rows(node, std::move(rows));
}

Bytes Register::split_key(Random& random) const { return sim_row(kTable, 1 + random.below(keys_)); }

Task<void> Register::operate(KvNode* node, Random* random) {
  if (slow_chance_ > 0 && random->chance(slow_chance_)) {
    co_await read_slowly_together(node, random);
    co_return;
  }
  const size_t number = ops_.size();
  check::RegisterOp op;
  op.key = random->below(keys_);
  op.swap = random->chance(swap_chance_);
  if (op.swap) op.written = next_value_++;
  op.began = node->env().executor->now();
  ops_.push_back(op);
  const bool lock = op.swap && random->chance(0.5);
  if (!op.swap && random->chance(0.5) && read_alone(node, number)) co_return;
  const Trail trail = this->trail(node->options().address, [&] {
    return op.swap ? fmt::format("swap of {} for {}", op.key, op.written)
                   : fmt::format("read of {}", op.key);
  });
  std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  Status done;
  for (;;) {
    ops_[number].read.reset();
    done = co_await attempt(node, random, txn.get(), number, lock, trail);
    const bool again = co_await try_again(txn.get(), done);
    if (!again) break;
    trail.step([&] { return "again: " + done.to_string(); });
  }
  trail.end(done);
  count(node->env(), done, op.swap ? "swap for" : "read", op.swap ? op.written : op.key);
  if (done.ok()) {
    if (op.swap) last_swapped_ = op.key;
    ops_[number].fate = check::RegisterOp::Fate::kDone;
    ops_[number].ended = node->env().executor->now();
  } else if (done.code() != StatusCode::kAmbiguous) {
    ops_[number].fate = check::RegisterOp::Fate::kFailed;
    co_await txn->rollback();
  }
}

// A transaction of this one read, in place. False: it has not happened.
bool Register::read_alone(KvNode* node, size_t number) {
  std::vector<Bytes> keys{sim_row(kTable, ops_[number].key)};
  range::RowSet rows;
  if (!node->txn().try_get(keys, range::kAllColumns, &rows)) return false;
  ops_[number].read = value_of(rows);
  ops_[number].fate = check::RegisterOp::Fate::kDone;
  ops_[number].ended = node->env().executor->now();
  count(node->env(), Status(), "read alone", ops_[number].key);
  const Trail trail = this->trail(node->options().address,
                                  [&] { return fmt::format("read of {}", ops_[number].key); });
  trail.step([] { return std::string("read in place"); });
  trail.done([&] { return fmt::format("{}", *ops_[number].read); });
  trail.end(Status());
  return true;
}

// Each begins at a time of its own, also while its node hears nobody and the sessions there wait.
Task<void> Register::read_slowly_together(KvNode* node, Random* random) {
  constexpr int kReads = 24;
  std::vector<Task<Status>> reads;
  for (int n = 0; n < kReads; ++n) reads.push_back(read_slowly(node, random));
  (void)co_await runtime::when_all(*node->env().executor, std::move(reads));
}

void Register::read_in_own_store(txn::Transaction* txn) const {
  for (uint64_t i = 0; i <= keys_ + 1; ++i) {
    const std::vector<Bytes> keys{i <= keys_ ? sim_row(kTable, i) : range::keys::system_key("x")};
    range::RowSet rows;
    if (txn->try_get(keys, {}, &rows)) return;
  }
}

Task<Status> Register::read_slowly(KvNode* node, Random* random) {
  runtime::Executor& executor = *node->env().executor;
  const std::chrono::milliseconds before(random->below(600)), within(random->below(800));
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, before));
  check::RegisterOp op;
  op.key = last_swapped_;
  op.began = executor.now();
  const Trail trail =
      this->trail(node->options().address, [&] { return fmt::format("slow read of {}", op.key); });
  std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  read_in_own_store(txn.get());
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, within));
  const size_t number = ops_.size();
  ops_.push_back(op);
  const Status done = co_await attempt(node, random, txn.get(), number, false, trail);
  trail.end(done);
  count(node->env(), done, "slow read", op.key);
  ops_[number].fate = done.ok() ? check::RegisterOp::Fate::kDone : check::RegisterOp::Fate::kFailed;
  ops_[number].ended = executor.now();
  if (!done.ok()) co_await txn->rollback();
  co_return done;
}

Task<Status> Register::attempt(KvNode* node, Random* random, txn::Transaction* txn, size_t number,
                               bool lock, Trail trail) {
  const check::RegisterOp op = ops_[number];
  trail.step([&] { return fmt::format("{} register {}", lock ? "lock" : "read", op.key); });
  txn->begin_statement();
  txn::ReadOptions options;
  if (lock) options.lock = txn::LockMode::kExclusive;
  std::vector<Bytes> keys{sim_row(kTable, op.key)};
  Result<range::RowSet> read = co_await read_rows(txn, keys, options);
  if (!read.ok()) co_return read.status();
  ops_[number].read = value_of(*read);
  trail.done([&] { return fmt::format("{}", *ops_[number].read); });
  co_await think(node->env(), random);
  if (op.swap) {
    CO_RETURN_IF_ERROR(
        txn->put(keys[0], std::to_string(op.written), range::kAllColumns, read->ts(0)));
  }
  trail.step([&] {
    return op.swap ? fmt::format("write {}; commit", op.written) : std::string("commit");
  });
  const Status committed = co_await txn->commit();
  trail.done([&] { return committed.ok() ? std::string("committed") : committed.to_string(); });
  co_return committed;
}

Task<Result<std::string>> Register::check(KvNode* node) {
  CO_ASSIGN_OR_RETURN(auto rows, co_await read_all(node, sim_table(kTable)));
  for (uint64_t key = 0; key < keys_; ++key) {
    auto row = rows.find(sim_row(kTable, key));
    if (row == rows.end()) co_return fmt::format("register {} is gone", key);
    std::vector<check::RegisterOp> ops;
    for (const check::RegisterOp& op : ops_) {
      if (op.key == key) ops.push_back(op);
    }
    std::string wrong =
        check::judge_register(ops, std::strtoull(row->second.c_str(), nullptr, 10), real_time());
    if (!wrong.empty()) co_return fmt::format("register {}: {}", key, wrong);
  }
  // Several times, since this seed's slow disks and links may cause a failover even now.
  Status read;
  for (int tries = 0; tries < 4; ++tries) {
    read = co_await read_beside_moves(node, sim_row(kTable, 0));
    if (read.ok()) co_return std::string();
  }
  co_return "a reader fails when leases move in the healed cluster: " + read.to_string();
}

}  // namespace quorate::sim
