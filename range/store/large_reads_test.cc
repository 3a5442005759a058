#include "range/store/large_reads.h"

#include <gtest/gtest.h>

#include "base/memory.h"
#include "runtime/sim/sim_env.h"

namespace quorate::range {
namespace {

class LargeReadsTest : public ::testing::Test {
 protected:
  // The key "large" has a large row, which takes 20 ms to read.
  runtime::Task<BatchResponse> evaluate(std::shared_ptr<const BatchRequest> request) {
    BatchResponse response;
    if (std::get<GetRequest>(request->requests[0]).keys[0] != "large") co_return response;
    if (request->refuses_large_rows) {
      response.outcome = Outcome::kError;
      response.error = out_of_memory();
      co_return response;
    }
    most_at_once = std::max(most_at_once, ++running);
    (void)co_await runtime::sleep_for(*node.env().executor, std::chrono::milliseconds(20));
    --running;
    co_return response;
  }
  runtime::Task<void> read(Bytes key) {
    auto request = std::make_shared<BatchRequest>();
    request->patience_ms = 1'000;
    request->requests.emplace_back(GetRequest{{key}});
    const BatchResponse response = co_await reads.serve(node.env().network->peer("n2:1"), request);
    ++outcomes[key + (response.error.sqlstate() == sqlstate::kOutOfMemory ? " refused" : "")];
  }

  runtime::SimWorld world{1};
  runtime::SimNodeEnv node{world, "n1"};
  LargeReads reads{node.env(), [this](auto request) { return evaluate(std::move(request)); }};
  int running = 0, most_at_once = 0;
  std::map<std::string, int> outcomes;
  runtime::TaskScope scope{*node.env().executor};
};

TEST_F(LargeReadsTest, take_turns_until_their_patience_ends_and_let_small_ones_pass) {
  for (int i = 0; i < 100; ++i) scope.spawn(read("large"));
  scope.spawn(read("small"));
  world.run_for(std::chrono::milliseconds(10));
  EXPECT_EQ(outcomes["small"], 1);
  world.run_for(std::chrono::seconds(2));
  EXPECT_EQ(most_at_once, 1);
  EXPECT_GT(outcomes["large"], 40);
  EXPECT_EQ(outcomes["large"] + outcomes["large refused"], 100);
  EXPECT_GT(outcomes["large refused"], 40);
}

}  // namespace
}  // namespace quorate::range
