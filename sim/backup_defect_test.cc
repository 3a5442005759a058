// A failed check in backup/ fails the job or the statement, wherever it is met. What could go wrong:
// it reaches a task that contains nothing, which ends the process.
#include <gmock/gmock.h>

#include "base/defect.h"
#include "check/sql_client.h"
#include "objects/testing/memory_store.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

// One call throws into the coroutine that makes it, as a check in that place would.
struct DefectiveStores final : objects::Stores {
  struct Opened final : objects::Store {
    using Token = runtime::CancelToken;
    explicit Opened(DefectiveStores& stores) : stores(stores) {}
    runtime::Task<Status> create(std::string name, Bytes content, Token t) override {
      return stores.next().create(name, content, t);
    }
    runtime::Task<Result<Bytes>> get(std::string name, uint64_t at, size_t size, Token t) override {
      return stores.next().get(name, at, size, t);
    }
    runtime::Task<Result<objects::Listing>> list(std::string in, size_t limit, Token t) override {
      return stores.next().list(in, limit, t);
    }
    runtime::Task<Status> remove(std::string name, Token t) override {
      return stores.next().remove(name, t);
    }
    std::string url() const override { return "s3://b"; }
    DefectiveStores& stores;
  };

  Result<std::unique_ptr<objects::Store>> open(std::string_view) override {
    return std::unique_ptr<objects::Store>(std::make_unique<Opened>(*this));
  }
  objects::Store& next() {
    if (--calls_left == 0) throw Defect("here", "a planted defect");
    return memory;
  }

  objects::MemoryStore memory;
  int calls_left = 0;
};

class BackupDefect : public ClusterFixture {
 protected:
  static constexpr std::chrono::seconds kPatience{200};

  void SetUp() override {
    SimCluster::Options options;
    options.make_node = adjusted_sql_nodes([this](node::NodeOptions& o) {
      o.catalog = {};
      o.backup = {.scrypt_cost = 1};
      o.stores = &stores;
    });
    form(1, options);
    world->run_for(std::chrono::seconds(2));
    ASSERT_TRUE(run("CREATE TABLE t AS SELECT generate_series(1, 10) AS a").ok());
  }

  Status run(const std::string& sql) {
    check::SqlClient client(cluster->node(0)->env());
    RETURN_IF_ERROR(cluster->run(0, client.connect(sql_addresses(*cluster)[0], kPatience)));
    return cluster->run(0, client.query(sql, kPatience)).status();
  }

  // With a defect at its first call of the store, then at its second, until it succeeds.
  void fail_each_call(const std::string& sql) {
    for (int call = 1; call < 100; ++call) {
      stores.calls_left = call;
      const Status outcome = run(sql);
      if (outcome.ok() && call > 1) return;
      ASSERT_THAT(outcome.to_string(), testing::ContainsRegex("XX000.*a planted defect")) << sql;
    }
    FAIL() << sql << " never succeeds";
  }

  DefectiveStores stores;
};

TEST_F(BackupDefect, ends_no_node) {
  fail_each_call("BACKUP INTO 's3://b'");
  fail_each_call("BACKUP INTO 's3://b'");
  fail_each_call("SHOW BACKUPS IN 's3://b'");
  fail_each_call("CHECK BACKUP 's3://b'");
  fail_each_call("RESTORE TABLE t FROM 's3://b' INTO SCHEMA restored");
  fail_each_call("ATTACH BACKUP 's3://b' AS old");
  fail_each_call("TABLE old.t");
}

}  // namespace
}  // namespace quorate::sim
