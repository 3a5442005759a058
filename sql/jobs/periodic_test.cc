#include "sql/jobs/periodic.h"

#include <gtest/gtest.h>

#include "runtime/sync.h"
#include "txn/testing/map_client.h"

namespace quorate::sql {
namespace {

runtime::Task<Status> succeed_at_third(int* rounds) {
  co_return ++*rounds < 3 ? unavailable("not yet") : Status();
}

TEST(Periodic, failed_rounds_are_counted_and_repeated) {
  txn::MapClient client;
  runtime::Env& env = client.env();
  int rounds = 0;
  const runtime::Instant begun = env.executor->now();
  run_task(client.executor(),
           run_periodically(&env, {.name = "trying",
                                   .interval = std::chrono::seconds(1),
                                   .at_once = true,
                                   .until_done = true,
                                   .round = [&rounds] { return succeed_at_third(&rounds); }}));
  EXPECT_EQ(rounds, 3);
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(env.executor->now() - begun).count(), 2);
  EXPECT_EQ(env.metrics->counter("quorate_background_failures_total").value(), 2u);
}

}  // namespace
}  // namespace quorate::sql
