// A bank whose state can be judged at any moment of its past. Each transaction adds a row to a
// ledger, under a key from a sequence, and the ledger says what all other tables must hold:
//
//   accounts         the balances
//   slips            a row for each transfer, until a later one deletes it; interleaved
//   scratch, spare   the rows of the transaction that `marks` names, which has truncated the
//                    one, or dropped and created the other
//
// Indexes are built and tables rewritten meanwhile. Clients note the ledger as of recent moments.
#pragma once

#include <map>
#include <set>

#include "check/sql_workload.h"

namespace quorate::sim {

class LedgerBank : public check::SqlWorkload {
 public:
  explicit LedgerBank(runtime::Random& random);

 protected:
  // Microseconds of the true time, between which a state was taken.
  struct Window {
    int64_t from = 0, to = 0;
    int64_t moment = INT64_MAX;  // the microsecond of its timestamp; 0 if that is not known
  };
  int64_t true_time() { return static_cast<int64_t>(env().clock->wall_micros()); }
  runtime::Task<void> rest(uint64_t millis);

  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override {
    return {"accounts", "ledger", "slips", "scratch", "spare", "marks"};
  }
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  // On a connection of its own: takes its snapshot now, and a key of a new block 1.5 s later.
  runtime::Task<void> book_late(runtime::Random* random);
  // Mostly one whose ledger is known, or at which a slow transaction had begun.
  int64_t draw_telling_moment(runtime::Random* random, int64_t from, int64_t to) const;
  // What is wrong with the client's tables, or nothing. Nobody may write to them meanwhile.
  runtime::Task<Result<std::string>> judge_state(check::SqlClient* client, Window taken,
                                                 bool has_sequence = true);

 private:
  struct Entry {
    size_t from = 0, to = 0;
    int64_t amount = 0;             // 0: no transfer
    std::optional<size_t> deletes;  // the slip of that entry
    int64_t began = 0;
    std::optional<int64_t> acknowledged;
    bool late = false, failed = false;
  };
  // These give the statements of the newest entry.
  std::vector<std::string> draw_transfer(runtime::Random* random);
  std::vector<std::string> draw_refill(runtime::Random* random) const;
  // Runs them, and writes its row of the ledger.
  runtime::Task<void> book(check::SqlClient* client, runtime::Random* random, size_t number,
                           std::vector<std::string> texts);
  runtime::Task<void> note_ledger(check::SqlClient* client, runtime::Random* random);
  std::string judge_by_noted(const std::set<size_t>& booked, int64_t moment) const;
  std::string judge_ledger(const std::set<size_t>& booked, Window taken) const;
  std::string judge_transfers(const std::set<size_t>& booked, const check::SqlAnswer& accounts,
                              const check::SqlAnswer& slips) const;

  const size_t accounts_;
  const double ddl_chance_, late_chance_;
  std::vector<Entry> entries_;
  std::map<int64_t, std::set<size_t>> noted_;  // the ledger at the start of these microseconds
};

}  // namespace quorate::sim
