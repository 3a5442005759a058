// Migrations beside writers. The migrations rewrite, index, constrain, attach, and copy, drop and
// rename, alone and in blocks at each level. None changes what the tables say. The writers change
// two tables at once, at each level, with savepoints, errors, cascades and long pauses.
//
// A ledger outside the nodes judges: acknowledged writes exist, failed ones do not, unknown ones are
// whole or absent. At every snapshot each index equals its table, and the foreign key holds.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlMigrate : public SqlWorkload {
 public:
  explicit SqlMigrate(runtime::Random random);
  std::string_view name() const override { return "sql-migrate"; }
  // A failed checksum is the right answer once `rotten` says that a disk was damaged on purpose.
  void forgive_damage_if(std::function<bool()> rotten) { rotten_ = std::move(rotten); }
  // For a fault that is aimed at them. A transaction inserts, sets `*written`, and commits after a
  // pause, in which a rewrite begins to wait for it. Each goes through that one of addresses().
  runtime::Task<void> write_beside_rewrite(size_t writer, size_t rewriter,
                                           std::shared_ptr<bool> written);

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"lines", "notes", "heads"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  class Steps;
  enum class Fate : uint8_t { kUnknown, kCommitted, kFailed };
  // A row of `lines`, and its twin in `notes` or `parts`.
  struct Entry {
    Fate fate = Fate::kUnknown;
    int64_t raised = 0, perhaps_raised = 0;
  };

  std::string begin_any(runtime::Random* random) const;
  void add_migration(runtime::Random* random, bool in_block, std::vector<std::string>* out) const;
  void add_detour(runtime::Random* random, bool last, std::vector<std::string>* out) const;
  runtime::Task<void> migrate(SqlClient* client, runtime::Random* random);
  std::array<std::string, 2> new_entry();
  runtime::Task<void> rewrite_late(size_t node, size_t id);
  runtime::Task<Result<std::string>> judge_late(SqlClient* client);
  runtime::Task<void> write(SqlClient* client, runtime::Random* random);
  runtime::Task<void> retag(SqlClient* client, runtime::Random* random);
  runtime::Task<void> look(SqlClient* client, runtime::Random* random);
  // `ledger`: as it was before the snapshot. `final`: nothing has been written since.
  static std::string judge_snapshot(const std::vector<SqlAnswer>& answers,
                                    const std::vector<Entry>& ledger, bool final);

  double migrate_chance_, block_chance_, detour_chance_, pause_chance_;
  uint64_t kinds_;  // a bit for each kind of migration that this run makes
  bool split_;
  std::function<bool()> rotten_ = [] { return false; };
  double linger_chance_;        // of a writer that begins beside a migration
  bool keeps_queue_;            // nobody passes a migration that waits
  size_t migrating_ = 0;        // clients
  std::vector<Entry> entries_;  // by id
  std::vector<Fate> sides_;     // tables that migrations create, by number
  // Of write_beside_rewrite(), by number. None: its tables may not exist.
  std::vector<std::optional<Fate>> late_;
};

}  // namespace quorate::check
