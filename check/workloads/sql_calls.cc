#include "check/workloads/sql_calls.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

SqlCalls::SqlCalls(Random random)
    : SqlWorkload(random),
      purses_(3 + random.below(12)),
      pairs_(1 + random.below(3)),
      split_(random.chance(0.4)),
      rewrites_(random.chance(0.4)) {}

std::vector<std::string> SqlCalls::tables() const {
  return {"CREATE TABLE purses (id int PRIMARY KEY, balance int NOT NULL)",
          "CREATE TABLE moves (id serial PRIMARY KEY, n int, source int, target int)",
          "CREATE INDEX ON moves (n)",
          "CREATE TABLE doctors (id int PRIMARY KEY, on_duty bool NOT NULL)",
          fmt::format("INSERT INTO purses SELECT i, 0 FROM generate_series(0, {}) i", purses_ - 1),
          fmt::format("INSERT INTO doctors SELECT i, true FROM generate_series(0, {}) i",
                      2 * pairs_ - 1)};
}

std::vector<std::string> SqlCalls::splits() const {
  if (!split_) return {};
  return {"ALTER TABLE purses SPLIT AT VALUES (2)", "ALTER TABLE doctors SPLIT AT VALUES (1)"};
}

std::vector<std::string> SqlCalls::definitions() const {
  return {R"(CREATE OR REPLACE PROCEDURE move(n int, source int, target int) LANGUAGE plpgsql AS $$
             DECLARE held int;
             BEGIN
               SELECT balance INTO held FROM purses WHERE id = source FOR UPDATE;
               UPDATE purses SET balance = held - 1 WHERE id = source;
               BEGIN
                 UPDATE purses SET balance = balance + 7 WHERE id = target;
                 RAISE division_by_zero;
               EXCEPTION WHEN division_by_zero THEN
                 UPDATE purses SET balance = balance + 1 WHERE id = target;
               END;
               INSERT INTO moves (n, source, target) VALUES (n, source, target);
             END $$)",
          R"(CREATE OR REPLACE FUNCTION change_duty(me int) RETURNS bool LANGUAGE plpgsql AS $$
             DECLARE mine bool; other bool;
             BEGIN
               SELECT on_duty INTO mine FROM doctors WHERE id = me;
               SELECT on_duty INTO other FROM doctors WHERE id = me # 1;
               UPDATE doctors SET on_duty = NOT (mine AND other) WHERE id = me;
               RETURN mine OR other;
             END $$)"};
}

std::string SqlCalls::draw_move(Random& random, int64_t number) const {
  const uint64_t source = random.below(purses_), target = random.below(purses_);
  if (random.chance(0.6)) return fmt::format("CALL move({}, {}, {})", number, source, target);
  return fmt::format(
      "UPDATE purses SET balance = balance - 1 WHERE id = {1}; "
      "UPDATE purses SET balance = balance + 1 WHERE id = {2}; "
      "INSERT INTO moves (n, source, target) VALUES ({0}, {1}, {2})",
      number, source, target);
}

Task<void> SqlCalls::step(SqlClient* client, Random* random) {
  if (rewrites_ && random->chance(0.02)) {
    const std::string text = random->chance(0.5) ? "REINDEX TABLE moves" : "REINDEX TABLE purses";
    (void)co_await once(client, text);
  } else if (random->chance(0.5)) {
    co_await move_money(client, random);
  } else {
    co_await change_duty(client, random);
  }
}

Task<void> SqlCalls::move_money(SqlClient* client, Random* random) {
  const int64_t first = last_move_ + 1;
  std::vector<std::string> texts(random->chance(0.6) ? 1 : 2 + random->below(2));
  for (std::string& text : texts) text = draw_move(*random, ++last_move_);
  const int64_t last = last_move_;
  Status done;
  if (texts.size() == 1) {
    const Result<SqlAnswer> answer = co_await once(client, texts[0]);
    done = answer.status();
  } else {
    Statements script(std::move(texts));
    std::string begin = random->chance(0.5) ? "BEGIN" : "BEGIN ISOLATION LEVEL READ COMMITTED";
    done = co_await transact(client, random, &script, std::move(begin));
  }
  for (int64_t n = first; n <= last && done.code() != StatusCode::kAmbiguous; ++n)
    (done.ok() ? confirmed_ : refused_).insert(n);
}

Task<void> SqlCalls::change_duty(SqlClient* client, Random* random) {
  Statements script({fmt::format("SELECT change_duty({})", random->below(2 * pairs_))});
  std::string begin = "BEGIN ISOLATION LEVEL SERIALIZABLE";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && script.answers[0].rows.at(0).at(0) != "t")
    find("both doctors of a pair were off duty", script.trail);
}

Task<Result<std::string>> SqlCalls::judge(SqlClient* client) {
  std::vector<std::string> texts{
      "SELECT id FROM purses p WHERE balance <> (SELECT count(*) FILTER (WHERE target = p.id) - "
      "count(*) FILTER (WHERE source = p.id) FROM moves)",
      "SELECT n FROM moves"};
  CO_ASSIGN_OR_RETURN(const std::vector<SqlAnswer> found, co_await insist_together(client, texts));
  if (!found[0].rows.empty())
    co_return fmt::format("purse {} differs from its moves", sql_int(found[0].rows[0].at(0)));
  std::set<int64_t> noted;
  for (const auto& row : found[1].rows) {
    const int64_t n = sql_int(row.at(0));
    if (!noted.insert(n).second) co_return fmt::format("move {} was made twice", n);
    if (refused_.contains(n)) co_return fmt::format("move {} was refused and is noted", n);
  }
  for (const int64_t n : confirmed_)
    if (!noted.contains(n)) co_return fmt::format("move {} was confirmed and is lost", n);
  co_return std::string();
}

}  // namespace quorate::check
