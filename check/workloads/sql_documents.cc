#include "check/workloads/sql_documents.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

// Every statement gives this for its rows.
constexpr std::string_view kIsWhole = "body = repeat(md5(seed::text), size)";

bool has_broken_document(const SqlAnswer& answer) {
  return std::ranges::any_of(answer.rows, [](const auto& row) { return row.at(0) != "t"; });
}

}  // namespace

SqlDocuments::SqlDocuments(Random random) : SqlWorkload(random), documents_(2 + random.below(6)) {}

std::vector<std::string> SqlDocuments::tables() const {
  return {"CREATE TABLE documents (id int PRIMARY KEY, visits int, seed int, size int, body text)"};
}

std::vector<std::string> SqlDocuments::splits() const {
  return {"ALTER TABLE documents SPLIT AT VALUES (1)"};
}

std::string SqlDocuments::draw_statement(Random& random) const {
  // The value stays in its row, or has one, two or three pieces.
  static constexpr uint64_t kSizes[] = {3, 200, 1100, 2100};
  const uint64_t id = random.below(documents_), seed = random.below(1000);
  const uint64_t size = kSizes[random.below(std::size(kSizes))];
  const std::string values = fmt::format("{0}, {1}, repeat(md5('{0}'), {1})", seed, size);
  switch (random.below(8)) {
    case 0:
    case 1:
      return fmt::format(
          "INSERT INTO documents VALUES ({}, 0, {}) ON CONFLICT (id) DO UPDATE SET (seed, size, "
          "body) = (excluded.seed, excluded.size, excluded.body) RETURNING {}",
          id, values, kIsWhole);
    case 2:
      return fmt::format(
          "UPDATE documents SET (seed, size, body) = ({}) WHERE id = {} RETURNING {}", values, id,
          kIsWhole);
    case 3:
      return fmt::format("UPDATE documents SET visits = visits + 1 WHERE id <= {} RETURNING {}", id,
                         kIsWhole);
    case 4:
      return fmt::format("DELETE FROM documents WHERE id IN ({}, {}) RETURNING {}", id, id + 100,
                         kIsWhole);
    case 5:
      return fmt::format("UPDATE documents SET id = id + 100 WHERE id = {} RETURNING {}", id,
                         kIsWhole);
    default:
      return fmt::format("SELECT {} FROM documents{}", kIsWhole,
                         random.chance(0.3) ? " FOR SHARE" : "");
  }
}

Task<void> SqlDocuments::step(SqlClient* client, Random* random) {
  static constexpr const char* kLevels[] = {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"};
  std::vector<std::string> texts(1 + random->below(3));
  for (std::string& text : texts) text = draw_statement(*random);
  Statements script(std::move(texts));
  std::string begin = fmt::format("BEGIN ISOLATION LEVEL {}", kLevels[random->below(3)]);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.sqlstate() == sqlstate::kDataCorrupted) find(done.message(), script.trail);
  if (done.ok() && std::ranges::any_of(script.answers, has_broken_document))
    find("a row has the large value of another version", script.trail);
}

Task<Result<std::string>> SqlDocuments::judge(SqlClient* client) {
  const std::string text = fmt::format("SELECT {} FROM documents", kIsWhole);
  CO_ASSIGN_OR_RETURN(const SqlAnswer all, co_await insist(client, text));
  co_return std::string(has_broken_document(all) ? "a row has lost its large value" : "");
}

}  // namespace quorate::check
