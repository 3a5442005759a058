// The product's session over a map in memory, for tests: SQL in, what a client would get out.
//
//     SessionNode node;
//     ClientSession s(node);
//     s.query("SELECT 1 AS a")     // "a:23\n1\nSELECT 1\n"
//     s.prepared("SELECT 1 AS a")  // the same by the extended protocol
//     s.run("SELECT 1 AS a").rows  // {"1"}
#pragma once

#include "sql/session/session.h"
#include "sql/testing/answer.h"
#include "sql/testing/temporary_disk.h"
#include "txn/testing/map_client.h"

namespace quorate::sql {

// Tells the planner the sizes that a test wants, and remembers where it was asked to split.
struct TestServer final : NodeInterface {
  double table_rows(const TableDescriptor& table) override {
    return rows.contains(table.name) ? rows.at(table.name) : NodeInterface::table_rows(table);
  }
  runtime::Task<Status> split_at(std::vector<Bytes> keys, runtime::CancelToken) override {
    splits.insert(splits.end(), keys.begin(), keys.end());
    co_return Status();
  }

  std::map<std::string, double> rows;  // by table
  std::vector<Bytes> splits;
};

struct SessionNode {
  // `share`: the bytes that a sort or hash table may hold before it spills to `disk`.
  explicit SessionNode(size_t share = SIZE_MAX);
  SessionNode(size_t share, PlantedBugs planted);
  txn::MapClient client;
  CatalogManager catalog;
  TemporaryDisk disk;
  TestServer server;
  NodeServices services;
};

class ClientSession {
 public:
  explicit ClientSession(SessionNode& node);
  ~ClientSession();
  // Each statement's columns with their types' numbers, rows (| between values, NULL) and tag;
  // notices, and the error with its position.
  std::string query(std::string_view sql);
  // The result of the last statement that ran, with the notices of all.
  Answer run(std::string_view sql);
  // The same as a task, to run beside other sessions.
  runtime::Task<Answer> run_async(std::string sql);
  // Statements that must succeed.
  void set_up(std::string_view sql);
  // The lines of EXPLAIN without costs, or its error.
  std::string explain(std::string_view sql);
  // One statement, with parameters in text form.
  std::string prepared(std::string_view sql, const std::vector<std::string>& params = {},
                       std::vector<Oid> types = {});
  // The statement kept under a name by prepare(), once more.
  std::string prepare(std::string_view name, std::string_view sql);
  std::string execute(std::string_view name, const std::vector<std::string>& params);
  // As between two reactors: another object takes the session over.
  void move();
  Session& session() { return *session_; }

 private:
  class Sink;
  void finish(const Status& s);
  SessionNode& node_;
  std::unique_ptr<Sink> sink_;
  std::unique_ptr<Session> session_;
};

}  // namespace quorate::sql
