#include "check/workloads/sql_recipes.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr uint64_t kRecipeZones = 3;

// Some pauses are long enough for a whole schema change.
std::string draw_recipe_pause(Random& random) {
  return fmt::format("pg_sleep({} / 1000.0)", random.below(random.chance(0.3) ? 800 : 20));
}

std::string draw_recipe_begin(Random& random, bool keeps_snapshot) {
  static constexpr const char* kLevels[] = {"REPEATABLE READ", "SERIALIZABLE", "READ COMMITTED"};
  return std::string("BEGIN ISOLATION LEVEL ") + kLevels[random.below(keeps_snapshot ? 2 : 3)];
}

// Many fail, because the partition is in another state.
std::vector<std::string> draw_recipe(Random& random) {
  const uint64_t zone = random.below(kRecipeZones);
  const auto on_zone = [zone](const char* text) { return fmt::format(fmt::runtime(text), zone); };
  const std::string finalize = on_zone("ALTER TABLE log DETACH PARTITION zone{0} FINALIZE"),
                    attach =
                        on_zone("ALTER TABLE log ATTACH PARTITION zone{0} FOR VALUES IN ({0})");
  switch (random.below(5)) {
    case 0:
      return {on_zone("ALTER TABLE log DETACH PARTITION zone{0} CONCURRENTLY"), attach};
    case 1:
      return {finalize, attach};
    case 2:
      return {on_zone("REINDEX TABLE zone{0}")};
    default:
      return {fmt::format("CREATE UNIQUE INDEX next{0} ON zone{0} ({1})", zone,
                          random.chance(0.5) ? "id" : "name, id"),
              on_zone("ALTER TABLE zone{0} DROP CONSTRAINT zone{0}_pkey, "
                      "ADD CONSTRAINT zone{0}_pkey PRIMARY KEY USING INDEX next{0}")};
  }
}

}  // namespace

std::vector<std::string> SqlRecipes::tables() const {
  std::vector<std::string> out{
      "CREATE TABLE log (id int, zone int NOT NULL, name text NOT NULL, n int DEFAULT 0) "
      "PARTITION BY LIST (zone)"};
  for (uint64_t zone = 0; zone < kRecipeZones; ++zone)
    out.push_back(
        fmt::format("CREATE TABLE zone{0} PARTITION OF log (PRIMARY KEY (id), CHECK (zone = {0})) "
                    "FOR VALUES IN ({0})",
                    zone));
  return out;
}

Task<void> SqlRecipes::step(SqlClient* client, Random* random) {
  const uint64_t dice = random->below(20);
  if (dice < 3) co_return co_await migrate(client, random);
  if (dice < 8) co_return co_await count_twice(client, random);
  if (dice < 17) co_return co_await insert_late(client, random);
  std::string update = fmt::format("UPDATE log SET n = n + 1 WHERE zone = {} AND id % 4 = {}",
                                   random->below(kRecipeZones), random->below(4));
  (void)co_await once(client, std::move(update));
}

// The statement has its plan long before its row finds a partition. Some run in a routine.
Task<void> SqlRecipes::insert_late(SqlClient* client, Random* random) {
  const int64_t id = ++last_id_;
  const uint64_t zone = random->below(kRecipeZones);
  std::string insert = fmt::format("INSERT INTO log SELECT {0}, {1}, 'row {0}' FROM {2}", id, zone,
                                   draw_recipe_pause(*random));
  if (id % 3 == 0) insert = "DO $$BEGIN " + insert + "; END$$";
  Status done;
  if (random->chance(0.5)) {
    const Result<SqlAnswer> answer = co_await once(client, std::move(insert));
    done = answer.status();
  } else {
    std::vector<std::string> texts{
        fmt::format("SELECT count(*) FROM log WHERE zone = {}", random->below(kRecipeZones)),
        insert};
    Statements script(std::move(texts));
    std::string begin = draw_recipe_begin(*random, false);
    done = co_await transact(client, random, &script, std::move(begin));
  }
  if (done.code() != StatusCode::kAmbiguous) (done.ok() ? acknowledged_ : refused_).insert(id);
}

// A partition that is attached meanwhile may add to the second count.
Task<void> SqlRecipes::count_twice(SqlClient* client, Random* random) {
  const std::string count = "SELECT count(*) FROM log";
  std::vector<std::string> texts{count, "SELECT " + draw_recipe_pause(*random), count};
  Statements script(std::move(texts));
  std::string begin = draw_recipe_begin(*random, true);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  const int64_t before = sql_int(script.answers[0].rows.at(0).at(0)),
                after = sql_int(script.answers[2].rows.at(0).at(0));
  if (after < before)
    find(fmt::format("one snapshot has {} rows and then {}", before, after), script.trail);
}

Task<void> SqlRecipes::migrate(SqlClient* client, Random* random) {
  const std::vector<std::string> texts = draw_recipe(*random);
  for (const std::string& text : texts) {
    perhaps_cancel(client);
    const Result<SqlAnswer> done = co_await client->query(text, std::chrono::seconds(60));
    count(env(), done.status(), "a change", 0);
    if (done.status().code() == StatusCode::kAmbiguous || !client->connected()) break;
  }
}

Task<Result<std::string>> SqlRecipes::judge(SqlClient* client) {
  std::string ask =
      "SELECT id, name FROM zone0 UNION ALL SELECT id, name FROM zone1 "
      "UNION ALL SELECT id, name FROM zone2";
  CO_ASSIGN_OR_RETURN(const SqlAnswer all, co_await insist(client, std::move(ask)));
  std::set<int64_t> found;
  for (const auto& row : all.rows) {
    const int64_t id = sql_int(row.at(0));
    if (row.at(1) != fmt::format("row {}", id))
      co_return fmt::format("row {} has another name", id);
    if (!found.insert(id).second) co_return fmt::format("row {} is there twice", id);
    if (refused_.contains(id)) co_return fmt::format("row {} was refused, and is there", id);
  }
  for (const int64_t id : acknowledged_)
    if (!found.contains(id)) co_return fmt::format("row {} was acknowledged, and is lost", id);
  co_return std::string();
}

}  // namespace quorate::check
