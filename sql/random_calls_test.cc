// No statement meets a defect: a seeded share of random calls of everything in the registry.
// QUORATE_CALLS=N draws as many; QUORATE_CALLS_TO=FILE writes each down before it runs, for a
// server or for whoever looks for one that does not end.
#include "sql/testing/random_calls.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

uint64_t wanted() {
  const char* text = std::getenv("QUORATE_CALLS");
  return text == nullptr ? 20'000 : std::strtoull(text, nullptr, 10);
}

TEST(RandomCalls, a_vector_is_cast_like_an_array) {
  SessionNode node;
  ClientSession session(node);
  EXPECT_EQ(session.run("SELECT '1'::int2vector || 1::float8").rows,
            std::vector<std::string>{"[0:1]={1,1}"});
}

TEST(RandomCalls, meet_no_defect) {
  SessionNode node;
  ClientSession session(node);
  std::string statement;
  const std::function<std::string()> context = [&] { return statement; };
  set_check_context(&context);
  std::ofstream log;
  if (const char* path = std::getenv("QUORATE_CALLS_TO")) log.open(path);
  statement = RandomCalls::table();
  log << statement << ";" << std::endl;
  const Answer made = session.run(statement);
  EXPECT_TRUE(made.status.ok()) << made.status.to_string();
  const uint64_t count = wanted();
  uint64_t succeeded = 0;
  RandomCalls calls(1);
  for (uint64_t i = 0; i < count; ++i) {
    statement = calls.draw();
    log << statement << ";" << std::endl;
    const Status s = session.run(statement).status;
    EXPECT_NE(s.sqlstate(), sqlstate::kInternalError) << s.to_string() << "\n" << statement;
    succeeded += s.ok() ? 1 : 0;
  }
  set_check_context(nullptr);
  // Most would find nothing if most were refused before they run.
  EXPECT_GT(succeeded, count / 4);
}

}  // namespace
}  // namespace quorate::sql
