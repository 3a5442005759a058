// Three SQL nodes with a few rows, and a bucket that is read without them.
#pragma once

#include <gmock/gmock.h>

#include "backup/format/reader.h"
#include "backup/saved_keys.h"
#include "base/archive.h"
#include "check/sql_client.h"
#include "objects/sim/s3_server.h"
#include "objects/testing/memory_store.h"
#include "range/route/receipts.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"
#include "txn/history/protection.h"

namespace quorate::sim {

using SavedRows = std::map<Bytes, Bytes>;

inline runtime::Task<Result<SavedRows>> rows_in_cluster(txn::Client* client, KeySpan rest,
                                                        std::optional<Timestamp> as_of) {
  const auto txn = client->begin({.read_only = true, .as_of = as_of});
  txn->begin_statement();
  SavedRows out;
  while (!rest.empty()) {
    txn::ScanOptions scan;
    scan.span = rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(scan, &rest));
    for (size_t i = 0; i < rows.size(); ++i) out.emplace(rows.key(i), rows.value(i));
  }
  co_return std::move(out);
}

inline runtime::Task<Result<SavedRows>> rows_in_bucket(runtime::Env* env, objects::Store* store,
                                                       std::string path, KeySpan span,
                                                       Timestamp as_of) {
  const runtime::CancelToken never;
  const backup::Passphrase none;
  CO_ASSIGN_OR_RETURN(const auto key,
                      co_await backup::read_folder_key(*env, *store, path, none, never));
  const backup::Folder folder(*env, *store, key);
  CO_ASSIGN_OR_RETURN(const auto manifest, co_await folder.newest_manifest(never));
  if (!manifest) co_return not_found("no manifest");
  backup::Reader reader(folder, image_at(*manifest, as_of).value(), span, never);
  for (SavedRows out;;) {
    CO_ASSIGN_OR_RETURN(const backup::RowChunk rows, co_await reader.next());
    if (rows.empty()) co_return std::move(out);
    for (size_t i = 0; i < rows.size(); ++i) out.emplace(rows.key(i), rows.value(i));
  }
}

class BackupFixture : public ClusterFixture {
 protected:
  static constexpr size_t kStays = 2;  // the host of the clients
  static constexpr std::chrono::seconds kPatience{200};

  // About 30 kB, in three ranges.
  void begin(PlantedBugs planted = {}) {
    SimCluster::Options options;
    options.node.planted = planted;
    options.make_node = adjusted_sql_nodes([this](node::NodeOptions& o) {
      o.catalog = {};
      o.backup = {.writer = {1'000, 500, 600}, .scrypt_cost = 1, .piece_bytes = 2'000};
      o.backup.grace = std::chrono::seconds(5);
      o.backup.merge_widths = {3, 2, 2};
      o.backup.image_interval = image_interval;
      o.backup.incrementals_max = incrementals_max;
      o.backup.manifests_per_sweep = 2;
      o.jobs.patience = std::chrono::seconds(60);
    });
    form(1, options);
    s3.emplace(*world);
    pass(2);
    run("CREATE TABLE t (id serial PRIMARY KEY, v text)");
    run("INSERT INTO t (v) SELECT md5(g::text) FROM generate_series(1, 300) g");
    run("ALTER TABLE t SPLIT AT VALUES (100), (200)");
    run("CREATE TABLE woven (id int PRIMARY KEY) WITH (interleave = 'w')");
    run("INSERT INTO woven SELECT generate_series(1, 100)");
  }

  void pass(int seconds) { world->run_for(std::chrono::seconds(seconds)); }
  node::KvNode& kv() { return *cluster->node(kStays); }

  std::unique_ptr<check::SqlClient> connect(size_t to) {
    auto client = std::make_unique<check::SqlClient>(kv().env());
    const std::string address = cluster->host(to) + ":" + std::string(kSqlPort);
    EXPECT_TRUE(cluster->run(kStays, client->connect(address, kPatience)).ok());
    return client;
  }

  // One column's values, with blanks between them; or the error.
  std::string ask(check::SqlClient& client, const std::string& sql, size_t column = 0) {
    const auto answer = cluster->run(kStays, client.query(sql, kPatience));
    if (!answer.ok()) return "error " + answer.status().to_string();
    std::string text;
    for (const auto& values : answer->rows)
      text += (text.empty() ? "" : " ") + values[column].value_or("");
    return text;
  }
  std::string run(const std::string& sql, size_t column = 0, size_t on = kStays) {
    const std::string text = ask(*connect(on), sql, column);
    EXPECT_FALSE(text.starts_with("error ")) << sql << ": " << text;
    return text;
  }
  void expect_error(const std::string& sql, const std::string& part) {
    EXPECT_THAT(ask(*connect(kStays), sql), testing::HasSubstr(part)) << sql;
  }

  std::string back_up(const std::string& with = "") {
    return run("BACKUP INTO 's3://bucket/b' " + with, 1);
  }
  std::string kinds() { return run("SHOW BACKUPS IN 's3://bucket/b'", 2); }
  std::string own_folder() {
    const std::string folders = run("SHOW BACKUPS", 1);
    return folders.substr(0, folders.find(' '));
  }
  std::string of_job(const std::string& job, const std::string& column) {
    return run("SELECT " + column + " FROM quorate.jobs WHERE job_id = " + job);
  }
  std::string end_of(const std::string& job) {
    for (int i = 0; i < 300 && of_job(job, "ended_at").empty(); ++i) pass(1);
    return of_job(job, "state");
  }

  SavedRows stored(const KeySpan& span, std::optional<Timestamp> as_of = {}) {
    return *cluster->run(kStays, rows_in_cluster(&kv().txn(), span, as_of));
  }
  SavedRows tables() { return stored(backup::saved_tables()); }
  SavedRows saved(const KeySpan& span = backup::saved_tables(),
                  Timestamp as_of = Timestamp::max()) {
    objects::MemoryStore store;
    for (const auto& [name, bytes] : s3->objects) store.objects[name.substr(2)] = bytes;  // b/
    const auto rows =
        cluster->run(kStays, rows_in_bucket(&kv().env(), &store, own_folder(), span, as_of));
    EXPECT_TRUE(rows.ok()) << rows.status().to_string();
    return rows.ok() ? *rows : SavedRows();
  }
  std::set<std::string> names(std::string_view part) {
    std::set<std::string> out;
    for (const auto& [name, bytes] : s3->objects)
      if (name.find(part) != name.npos) out.insert(name);
    return out;
  }
  void expect_nothing_left_over() {
    EXPECT_EQ(run("CHECK BACKUP 's3://bucket/b'", 1), std::to_string(names("/data/").size()));
    const auto txn = kv().txn().begin({});
    txn->begin_statement();
    EXPECT_TRUE(cluster->run(kStays, txn::list_protections(txn.get()))->empty());
  }
  uint64_t metric(const std::string& name, size_t host = kStays) {
    return cluster->node(host)->env().metrics->counter("quorate_" + name).value();
  }

  // Stops all nodes, and starts them on `disks` if given. Gives the disks that they had.
  std::vector<SimCluster::Copy> restart_all(const std::vector<SimCluster::Copy>& disks = {}) {
    std::vector<SimCluster::Copy> had;
    for (size_t i = 0; i < cluster->size(); ++i) {
      cluster->kill(i, runtime::SimCrash::kProcess);
      had.push_back(cluster->copy(i));
      if (!disks.empty()) cluster->put_back(i, disks[i]);
    }
    cluster->start_all();
    pass(20);
    return had;
  }

  runtime::Duration image_interval = backup::Options().image_interval;
  uint32_t incrementals_max = backup::Options().incrementals_max;
  std::optional<objects::S3Server> s3;
};

}  // namespace quorate::sim
