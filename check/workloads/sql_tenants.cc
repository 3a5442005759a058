#include "check/workloads/sql_tenants.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

// The first few change hands. The others are hidden one by one.
constexpr int64_t kMovingDocuments = 3, kDocuments = 20;

// Both tenants send the same texts.
std::string draw_tenant_statement(Random& random) {
  const int64_t id = random.between(1, kMovingDocuments);
  const std::string texts[] = {
      "SELECT id, tenant FROM documents",
      // This divides by zero for a document of the other tenant.
      ("SELECT * FROM (SELECT DISTINCT id, tenant FROM documents) d "
       "WHERE 1 / (current_user = 'tenant' || tenant)::int = 1"),
      fmt::format("SELECT id, tenant FROM documents WHERE id = {} FOR UPDATE", id),
      fmt::format("SELECT id, tenant FROM documents WHERE id <= {} ORDER BY id FOR SHARE", id),
      fmt::format("UPDATE documents SET editor = current_user WHERE id = {} RETURNING id, tenant",
                  id),
      fmt::format("INSERT INTO documents SELECT {}, tenant FROM members WHERE name = current_user "
                  "ON CONFLICT (id) DO UPDATE SET editor = current_user RETURNING id, tenant",
                  id),
      fmt::format("MERGE INTO documents USING (SELECT {} AS wanted) s ON id = wanted WHEN MATCHED "
                  "THEN UPDATE SET editor = current_user",
                  id)};
  return texts[random.below(std::size(texts))];
}

}  // namespace

SqlTenants::SqlTenants(Random random)
    : SqlWorkload(random), indexed_(random.chance(0.5)), next_hidden_(kMovingDocuments + 1) {}

std::vector<std::string> SqlTenants::tables() const {
  std::vector<std::string> out{
      "CREATE TABLE documents (id int PRIMARY KEY, tenant int NOT NULL, editor text)",
      "CREATE TABLE members (tenant int PRIMARY KEY, name text NOT NULL)",
      fmt::format("INSERT INTO documents SELECT i, i % 2 FROM generate_series(1, {}) i",
                  kDocuments),
      "INSERT INTO members VALUES (0, 'tenant0'), (1, 'tenant1')"};
  if (indexed_) out.emplace_back("CREATE INDEX ON documents (tenant)");
  return out;
}

std::vector<std::string> SqlTenants::splits() const {
  return {"ALTER TABLE documents SPLIT AT VALUES (3)"};
}

std::vector<std::string> SqlTenants::definitions() const {
  return {"ALTER TABLE documents ENABLE ROW LEVEL SECURITY",
          "CREATE ROLE tenant0",
          "CREATE ROLE tenant1",
          "GRANT ALL ON documents, members TO PUBLIC",
          "CREATE POLICY plain ON documents TO tenant0 USING (tenant = 0)",
          ("CREATE POLICY listed ON documents TO tenant1 USING (tenant IN (SELECT tenant FROM "
           "members WHERE name = 'tenant1'))")};
}

Task<void> SqlTenants::step(SqlClient* client, Random* random) {
  if (random->chance(0.3)) return hand_over(client, random);
  if (next_hidden_ <= kDocuments && random->chance(0.01)) return hide_one(client);
  return work(client, random);
}

Task<void> SqlTenants::hand_over(SqlClient* client, Random* random) {
  const int64_t id = random->between(1, kMovingDocuments);
  std::vector<std::string> texts;
  texts.push_back(
      fmt::format("SELECT FROM documents WHERE id = {} AND editor <> 'tenant' || tenant", id));
  texts.push_back(
      fmt::format("UPDATE documents SET tenant = 1 - tenant, editor = NULL WHERE id = {}", id));
  Statements script(std::move(texts));
  std::string begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
  (void)co_await transact(client, random, &script, std::move(begin));
  if (!script.answers[0].rows.empty())
    find(fmt::format("the other tenant has edited document {}", id), script.trail);
}

Task<void> SqlTenants::hide_one(SqlClient* client) {
  const int64_t id = next_hidden_++;
  std::string text =
      fmt::format("CREATE POLICY hide{0} ON documents AS RESTRICTIVE USING (id <> {0})", id);
  const Result<SqlAnswer> done = co_await once(client, std::move(text));
  if (done.ok()) hidden_.insert(id);
}

Task<void> SqlTenants::work(SqlClient* client, Random* random) {
  const int64_t tenant = random->between(0, 1);
  std::vector<std::string> texts;
  texts.push_back(fmt::format("SET LOCAL ROLE tenant{}", tenant));
  texts.push_back(draw_tenant_statement(*random));
  std::string begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
  if (random->chance(0.3))
    begin = random->chance(0.5) ? "BEGIN" : "BEGIN ISOLATION LEVEL REPEATABLE READ";
  const std::set<int64_t> hidden = hidden_;
  Statements script(texts);
  // What it has seen counts even if it fails later.
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.sqlstate() == sqlstate::kDivisionByZero)
    find(fmt::format("a condition of tenant {} has met a hidden row in {}", tenant, texts[1]),
         script.trail);
  for (const auto& row : script.answers[1].rows) {
    const int64_t id = sql_int(row.at(0));
    if (sql_int(row.at(1)) != tenant || hidden.contains(id))
      find(fmt::format("tenant {} got document {} of tenant {} by {}", tenant, id, sql_int(row[1]),
                       texts[1]),
           script.trail);
  }
}

Task<Result<std::string>> SqlTenants::judge(SqlClient* client) {
  std::string text = "SELECT id FROM documents WHERE editor <> 'tenant' || tenant";
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  if (read->rows.empty()) co_return std::string();
  co_return fmt::format("the other tenant has edited document {}", sql_int(read->rows[0].at(0)));
}

}  // namespace quorate::check
