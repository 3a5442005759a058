// Transactions insert rows one by one, while a publication is redefined to send their table or not
// (safety: published-as-changed, slot-after-writers).
//
// At the end, a slot has each committed row that was inserted while the publication sent it, in the
// order of its transaction, and none that was inserted while it did not. No row commits after a new
// slot that was asked for after the row's insert.
#pragma once

#include <set>

#include "check/sql_workload.h"

namespace quorate::sim {

class SqlPublish : public check::SqlWorkload {
 public:
  explicit SqlPublish(runtime::Random random) : SqlWorkload(random) {}
  std::string_view name() const override { return "sql-publish"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override { return {"posts"}; }
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(check::SqlClient* client) override;

 private:
  class Posting;
  // An insert that was answered. Its row has the negative of its number as its key.
  struct Post {
    int64_t previous = 0;         // of its transaction
    std::optional<bool> is_sent;  // none: the publication was changing
    bool is_after_slot = false;   // it had not committed when a younger slot was made
  };

  runtime::Task<void> redefine(check::SqlClient* client, runtime::Random* random);
  runtime::Task<void> try_new_slot(check::SqlClient* client);
  std::string compare(const check::SqlAnswer& rows, const check::SqlAnswer& stream) const;

  std::map<int64_t, Post> posts_;
  int64_t last_post_ = 0;
  uint64_t redefinitions_ = 0;
  std::optional<bool> sends_ = true;  // none: it is not known
  bool is_redefining_ = false;
};

}  // namespace quorate::sim
