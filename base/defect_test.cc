// Whose failed check costs a statement, and whose the process, is told by the room.
#include "base/defect.h"

#include <gtest/gtest.h>

#include "base/status.h"

namespace quorate {

// What a file in another folder is called here.
static std::string beside(const std::string& path) {
  const std::string here = __FILE__;
  return here.substr(0, here.size() - std::string("base/defect_test.cc").size()) + path;
}

static std::string thrown(const std::string& path) {
  try {
    check_failed(beside(path).c_str(), 7, "a == b", "so many");
  } catch (const Defect& d) {
    return d.what();
  }
}

TEST(DefectDeathTest, is_thrown_in_the_rooms_of_statements_alone) {
  EXPECT_EQ(thrown("sql/exec/operators/op_sort.cc"),
            "sql/exec/operators/op_sort.cc:7: check failed: a == b: so many");
  EXPECT_EQ(thrown("pgwire/codec.cc"), "pgwire/codec.cc:7: check failed: a == b: so many");
  EXPECT_EQ(thrown("backup/probe.cc"), "backup/probe.cc:7: check failed: a == b: so many");
  for (const char* path :
       {"storage/sql/x.cc", "txn/commit/committer.cc", "raft/core/raft.cc",
        "range/store/replica.cc", "runtime/task.cc", "node/node.cc", "sim/sql/x.cc"})
    EXPECT_DEATH(thrown(path), std::string(path) + ":7: check failed: a == b: so many");
}

namespace sql {
[[gnu::noinline]] static int value_of(const Result<int>& r) { return *r + 1; }
}  // namespace sql
namespace txn {
// Another body, or the compiler would make one function of both.
[[gnu::noinline]] static int value_of(const Result<int>& r) { return *r + 2; }
}  // namespace txn

TEST(DefectDeathTest, in_base_is_its_callers) {
  const Result<int> none = not_found("nothing");
  EXPECT_EQ(sql::value_of(3), 4);
  EXPECT_THROW(sql::value_of(none), Defect);
  EXPECT_DEATH(txn::value_of(none), "base/status.h");
  try {
    sql::value_of(none);
  } catch (const Defect& d) {
    EXPECT_NE(d.stack().find("quorate::sql::value_of"), std::string::npos) << d.stack();
  }
}

}  // namespace quorate
