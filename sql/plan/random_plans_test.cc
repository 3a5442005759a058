// The result of a query must not depend on its plan. A rewrite that drops a row, an index bound that
// is off by one, or a sort that trusts an order which the rows lack shows here as a difference.
//
// The reference is the same query over tables without indexes, with every rule switched off and
// with nested loops. sql/testing/random_queries.h describes the queries. The soak runs many more:
//
//   QUORATE_QUERIES=20000 QUORATE_SEED=5 sql_test --gtest_filter='RandomPlans.*'
#include <fmt/format.h>
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <set>

#include "base/mark.h"
#include "sql/testing/client_session.h"
#include "sql/testing/random_queries.h"

namespace quorate::sql {
namespace {

// The rules that have changed a plan since the last call.
std::vector<std::string> take_fired_rules() {
  constexpr std::string_view kPrefix = "sql: rule ";
  std::vector<std::string> out;
  for (Mark& mark : all_marks()) {
    const std::string_view name = mark.name;
    if (name.starts_with(kPrefix) && mark.reached.exchange(false))
      out.emplace_back(name.substr(kPrefix.size()));
  }
  std::ranges::sort(out);
  return out;
}

// One random schema with its rows, and a session for each of its two copies.
class RandomDatabase {
 public:
  RandomDatabase(runtime::Random& random, PlantedBugs planted)
      : node_(SIZE_MAX, planted), queries(random) {
    node_.client.runs_programs = true;
    // Tables that seem small are read whole, and the others through their indexes.
    for (const char* table : {"t0", "t1", "t2", "t3", "early", "late", "rest"})
      node_.server.rows[table] = random.chance(0.2) ? 10 : 1e4 * random.between(1, 100);
    for (const std::string& sql : queries.schema()) {
      keyed.set_up(sql);
      script += sql + ";\n";
    }
    if (random.chance(0.3)) {
      node_.server.rows.clear();
      keyed.set_up("ANALYZE");
      script += "ANALYZE;\n";
    }
    keyed.set_up("SET ROLE reader");
    plain.set_up(fmt::format("SET search_path = plain; SET TimeZone = '{}'; SET ROLE reader",
                             RandomQueries::kTimeZone));
    plain.set_up("SET enable_hashjoin = off; SET quorate.disabled_rules = 'all'");
  }

 private:
  SessionNode node_;

 public:
  RandomQueries queries;
  ClientSession keyed{node_}, plain{node_};
  std::string script;
};

class RandomPlans : public testing::Test {
 protected:
  static constexpr uint64_t kQueriesPerDatabase = 50;

  static uint64_t number_from(const char* variable, uint64_t otherwise) {
    const char* text = std::getenv(variable);
    return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
  }

  // Calls `check` for each query of this run, up to the first failure.
  void repeat(const std::function<void(RandomDatabase&)>& check) {
    for (uint64_t done = 0; done < count_;) {
      RandomDatabase db(random_, PlantedBugs());
      for (uint64_t i = 0; i < kQueriesPerDatabase && done < count_; ++i, ++done) {
        check(db);
        ASSERT_FALSE(HasFailure()) << "query " << done << " of seed " << seed_ << ", after\n"
                                   << db.script;
      }
    }
    EXPECT_GT(with_rows_, count_ / 3);
  }

  static std::vector<std::string> rows_of(ClientSession& session, const std::string& sql,
                                          bool ordered) {
    Answer answer = session.run(sql);
    EXPECT_TRUE(answer.status.ok()) << answer.status.to_string() << "\n" << sql;
    if (!ordered) std::ranges::sort(answer.rows);
    return answer.rows;
  }

  // Settings under which the planner takes other join orders, join methods and indexes.
  std::string forced_plan() {
    std::string out = fmt::format("SET quorate.plan_seed = {}", random_.between(1, 1'000'000));
    for (const char* method : {"seqscan", "nestloop", "mergejoin"})
      if (random_.chance(0.3)) out += fmt::format("; SET enable_{} = off", method);
    return out;
  }

  static void reset_settings(ClientSession& session) {
    session.set_up(
        "RESET quorate.plan_seed; RESET quorate.disabled_rules; RESET plan_cache_mode;"
        "RESET enable_seqscan; RESET enable_nestloop; RESET enable_mergejoin");
  }

  void expect_same_rows(RandomDatabase& db, const RandomQueries::Pair& pair) {
    const std::string whole = pair.first.with_literals(), variant = pair.second.with_literals();
    const std::string settings = random_.chance(0.5) ? forced_plan() : "RESET quorate.plan_seed";
    db.keyed.set_up(settings);
    const std::vector<std::string> expected = rows_of(db.keyed, whole, false);
    with_rows_ += !expected.empty() && expected[0] != "0";
    EXPECT_EQ(rows_of(db.keyed, variant, false), expected) << settings << ";\n"
                                                           << whole << ";\n"
                                                           << variant << ";\n"
                                                           << db.keyed.explain(variant);
    reset_settings(db.keyed);
  }

  const uint64_t count_ = number_from("QUORATE_QUERIES", 500);
  const uint64_t seed_ = number_from("QUORATE_SEED", 1);
  runtime::Random random_{seed_};
  uint64_t with_rows_ = 0;
};

TEST_F(RandomPlans, rules_costs_and_parameters_do_not_change_a_result) {
  std::map<std::string, int> fired;
  uint64_t forced_otherwise = 0;
  repeat([&](RandomDatabase& db) {
    const RandomQueries::Query query = db.queries.query();
    const std::string sql = query.text.with_literals();
    const std::vector<std::string> expected = rows_of(db.plain, sql, query.ordered);
    with_rows_ += !expected.empty();
    // Returns the plan.
    const auto check = [&](const std::string& settings, const std::string& statement) {
      db.keyed.set_up(settings);
      const std::vector<std::string> rows = rows_of(db.keyed, statement, query.ordered);
      const bool explains = rows != expected || settings.find("seed") != std::string::npos;
      const std::string plan = explains ? db.keyed.explain(statement) : "";
      EXPECT_EQ(rows, expected) << settings << ";\n" << sql << ";\n" << statement << ";\n" << plan;
      reset_settings(db.keyed);
      return plan;
    };
    take_fired_rules();
    const std::string chosen = check("SET quorate.plan_seed = 0", sql);
    for (const std::string& rule : take_fired_rules()) {
      ++fired[rule];
      check(fmt::format("SET quorate.disabled_rules = '{}'", rule), sql);
    }
    check("SET quorate.disabled_rules = 'all'", sql);
    forced_otherwise += check(forced_plan(), sql) != chosen;

    const auto [prepare, execute] = query.text.prepared("query");
    db.keyed.set_up(prepare);
    check("SET plan_cache_mode = force_generic_plan; " + forced_plan(), execute);
    check("SET plan_cache_mode = force_custom_plan; " + forced_plan(), execute);
    db.keyed.set_up("DEALLOCATE query");
  });
  for (const auto& [rule, count] : fired) RecordProperty(rule, count);
  EXPECT_FALSE(fired.empty());
  EXPECT_GT(forced_otherwise, count_ / 5);
}

// The comparison above notices each of these. Only its first step is repeated here, to save time.
// Release builds have no planted bugs, so the soak runs this as the job planted/random_plans.
TEST_F(RandomPlans, planted_bugs_are_found) {
  constexpr int kDatabasesMax = 100;
  if (PlantedBugs::names().empty()) GTEST_SKIP() << "this build has no planted bugs";
  const auto agrees = [](RandomDatabase& db, const RandomQueries::Query& query) {
    const std::string sql = query.text.with_literals();
    testing::TestPartResultArray failures;
    const testing::ScopedFakeTestPartResultReporter noting(&failures);
    EXPECT_EQ(rows_of(db.keyed, sql, query.ordered), rows_of(db.plain, sql, query.ordered));
    return failures.size() == 0;
  };
  for (const char* bug : {"condition_past_limit", "condition_past_policy",
                          "left_join_dropped_without_key", "anti_join_ignores_null"}) {
    bool found = false;
    int queries = 0;
    runtime::Random random(seed_);
    for (int i = 0; i < kDatabasesMax && !found; ++i) {
      runtime::Random same = random;
      RandomDatabase db(random, PlantedBugs::only(bug));
      for (uint64_t j = 0; j < kQueriesPerDatabase && !found; ++j, ++queries) {
        const RandomQueries::Query query = db.queries.query();
        found = !agrees(db, query);
        if (!found) continue;
        RandomDatabase sound(same, PlantedBugs());
        EXPECT_TRUE(agrees(sound, query)) << query.text.with_literals();
      }
    }
    EXPECT_TRUE(found) << bug;
    RecordProperty(bug, queries);
  }
}

TEST_F(RandomPlans, true_false_and_null_partition_a_query) {
  repeat([&](RandomDatabase& db) { expect_same_rows(db, db.queries.partitioned()); });
}

TEST_F(RandomPlans, where_counts_the_rows_for_which_it_is_true) {
  repeat([&](RandomDatabase& db) { expect_same_rows(db, db.queries.unoptimized()); });
}

}  // namespace
}  // namespace quorate::sql
