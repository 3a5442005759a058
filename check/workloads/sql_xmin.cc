#include "check/workloads/sql_xmin.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

SqlXmin::SqlXmin(Random random) : SqlWorkload(random), xmins_(1 + random.below(4)) {}

std::vector<std::string> SqlXmin::tables() const {
  return {"CREATE TABLE documents (id int PRIMARY KEY, code int UNIQUE, shelf int, edits int)",
          fmt::format("INSERT INTO documents SELECT i, i, i, 0 FROM generate_series(0, {}) i",
                      xmins_.size() - 1)};
}

std::string SqlXmin::note(const SqlAnswer& answer) {
  for (const auto& row : answer.rows) {
    const int64_t id = sql_int(row.at(0)), edit = sql_int(row.at(1)), xmin = sql_int(row.at(2));
    const int64_t known = xmins_.at(static_cast<size_t>(id)).emplace(edit, xmin).first->second;
    if (known != xmin)
      return fmt::format("edit {} of document {} has xmin {} and {}", edit, id, known, xmin);
  }
  return {};
}

Task<void> SqlXmin::step(SqlClient* client, Random* random) {
  static constexpr const char* kPaths[] = {"id", "code", "shelf"};
  static constexpr const char* kLevels[] = {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"};
  const uint64_t id = random->below(xmins_.size());
  std::string where = fmt::format("WHERE {} = {}", kPaths[random->below(std::size(kPaths))], id);
  const bool writes = random->chance(0.7);
  std::optional<int64_t> expected;
  if (!xmins_[id].empty() && random->chance(0.7)) {
    where += fmt::format(" AND xmin = '{}'", xmins_[id].rbegin()->second);
    expected = xmins_[id].rbegin()->first + (writes ? 1 : 0);
  }
  std::string text =
      "UPDATE documents SET edits = edits + 1 " + where + " RETURNING id, edits, xmin";
  if (!writes)
    text = "SELECT id, edits, xmin FROM documents " + where +
           (random->chance(0.3) ? " FOR UPDATE" : "");
  Statements script(std::vector<std::string>(1, text));
  std::string begin =
      std::string("BEGIN ISOLATION LEVEL ") + kLevels[random->below(std::size(kLevels))];
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok() || script.answers[0].rows.empty()) co_return;
  const int64_t edit = sql_int(script.answers[0].rows[0].at(1));
  std::string wrong = note(script.answers[0]);
  if (expected && edit != *expected)
    wrong = fmt::format("edit {}, not {}, is given by {}", edit, *expected, text);
  if (!wrong.empty()) find(std::move(wrong), script.trail);
}

Task<Result<std::string>> SqlXmin::judge(SqlClient* client) {
  std::string text = "SELECT id, edits, xmin FROM documents";
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  co_return note(*read);
}

}  // namespace quorate::check
