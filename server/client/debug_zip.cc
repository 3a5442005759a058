// `quorate debug zip`. The cluster's views come over SQL, and each node's own files over RPC
// (server/debug_files.h). Either half may fail. Each column is named below, so a new column of a view
// can't bring users' data into the archive.
#include <fmt/format.h>
#include <sys/utsname.h>
#include <zlib.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <set>
#include <sstream>

#include "range/wire/rpc_methods.h"
#include "runtime/real/machine_cores.h"
#include "runtime/real/machine_memory.h"
#include "server/cli.h"
#include "server/client/connection.h"
#include "server/debug_files.h"
#include "server/rpc_client.h"

namespace quorate::server {
namespace {

struct DebugTable {
  const char *file, *view, *columns;
};

constexpr DebugTable kDebugTables[] = {
    {"nodes.csv", "quorate.nodes",
     "node_id, address, sql_address, version, is_live, is_draining, started_at, ranges, leases, "
     "disk_space"},
    {"versions.csv", "quorate.versions",
     "node_id, release, oldest_version, newest_version, promised_version, active_version, is_held"},
    {"ranges.csv", "quorate.ranges",
     "range_id, replicas, leaseholder, term, applied_index, size_bytes, row_count"},
    {"locks.csv", "quorate.locks", "range_id, transaction, mode, granted, since"},
    {"sessions.csv", "pg_catalog.pg_stat_activity",
     "pid, state, wait_event_type, wait_event, backend_start, xact_start, query_start"},
    // A description has a URL, and an error can quote a key.
    {"jobs.csv", "quorate.jobs",
     "job_id, command, state, phase, rows_done, fraction, node_id, resumed, started_at, ended_at, "
     "error IS NOT NULL AS has_error"},
};

// A ZIP archive in memory, without compression.
class ZipArchive {
 public:
  void add(const std::string& name, const std::string& content) {
    const uint64_t crc = crc32_z(0, reinterpret_cast<const Bytef*>(content.data()), content.size());
    // Version, then no flags, method or time, the date, checksum, sizes, and no extra field.
    const std::string header = field(kFormat, 2) + field(0, 6) + field(kFirstDate, 2) +
                               field(crc, 4) + field(content.size(), 4) + field(content.size(), 4) +
                               field(name.size(), 2) + field(0, 2);
    // No comment, disk number or attributes.
    directory_ +=
        "PK\1\2" + field(kFormat, 2) + header + field(0, 10) + field(files_.size(), 4) + name;
    files_ += "PK\3\4" + header + name + content;
    ++count_;
  }

  std::string bytes() const {
    return files_ + directory_ + "PK\5\6" + field(0, 4) + field(count_, 2) + field(count_, 2) +
           field(directory_.size(), 4) + field(files_.size(), 4) + field(0, 2);
  }

 private:
  static constexpr uint64_t kFormat = 10, kFirstDate = 0x21;  // 1.0, 1980-01-01

  static std::string field(uint64_t value, size_t size) {
    std::string out;
    for (; out.size() < size; value >>= 8) out += static_cast<char>(value & 0xff);
    return out;
  }

  std::string files_, directory_;
  size_t count_ = 0;
};

// An error has its SQLSTATE only: a message can quote a key.
Result<std::string> read_debug_table(PGconn* connection, const DebugTable& table) {
  const std::string sql = fmt::format("COPY (SELECT {} FROM {}) TO STDOUT (FORMAT csv, HEADER)",
                                      table.columns, table.view);
  PqResult result(PQexec(connection, sql.c_str()), PQclear);
  std::string csv;
  if (PQresultStatus(result.get()) == PGRES_COPY_OUT) {
    char* row = nullptr;
    for (int size = 0; (size = PQgetCopyData(connection, &row, 0)) > 0; PQfreemem(row))
      csv.append(row, static_cast<size_t>(size));
    result.reset(PQgetResult(connection));
  }
  if (PQresultStatus(result.get()) == PGRES_COMMAND_OK) return csv;
  const char* state = PQresultErrorField(result.get(), PG_DIAG_SQLSTATE);
  return unavailable(
      fmt::format("{} is missing: SQLSTATE {}", table.file, state ? state : "08006"));
}

std::string describe_machine() {
  utsname system{};
  ::uname(&system);
  return fmt::format("quorate {}\n{} {} {}\ncores: {}\nmemory: {}\n", kVersion, system.sysname,
                     system.release, system.machine, runtime::machine_cores(),
                     runtime::machine_memory());
}

Status write_new_file(const std::string& path, const std::string& bytes) {
  std::FILE* file = std::fopen(path.c_str(), "wbx");
  if (!file) return invalid_argument(path + ": " + std::strerror(errno));
  const bool written = std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size();
  if (std::fclose(file) == 0 && written) return {};
  Status failure = unavailable(path + ": " + std::strerror(errno));
  std::remove(path.c_str());
  return failure;
}

struct DebugReport {
  ZipArchive zip;
  std::string errors;
  std::vector<std::string> addresses;  // of the nodes to ask
  size_t nodes_read = 0;
};

Status add_views(const ClientFlags& flags, DebugReport& report) {
  RETURN_IF_ERROR(choose_node(flags));
  ASSIGN_OR_RETURN(const PqConnection connection, connect_to_node());
  PQclear(PQexec(connection.get(), "SET statement_timeout = '15s'"));
  for (const DebugTable& table : kDebugTables) {
    const Result<std::string> csv = read_debug_table(connection.get(), table);
    if (csv.ok())
      report.zip.add(table.file, *csv);
    else
      report.errors += csv.status().message() + "\n";
  }
  const PqResult nodes(PQexec(connection.get(), "SELECT address FROM quorate.nodes"), PQclear);
  for (int row = 0; row < PQntuples(nodes.get()); ++row)
    report.addresses.emplace_back(PQgetvalue(nodes.get(), row, 0));
  return {};
}

// Also adds the nodes that this one knows of to those that are to be asked.
runtime::Task<Status> add_files_of_node(runtime::Env* env, runtime::Rpc* rpc, std::string address,
                                        DebugReport* report) {
  std::string folder = address;
  std::ranges::replace_if(
      folder, [](unsigned char c) { return !std::isalnum(c) && c != '.' && c != '-'; }, '_');
  for (const std::string name : kDebugFiles) {
    const runtime::Instant deadline = env->executor->now() + std::chrono::seconds(10);
    const Result<Bytes> text =
        co_await rpc->call(env->network->peer(address), range::Method::kDebugFile, name, deadline);
    if (!text.ok()) {
      report->errors += fmt::format("the files of the node at {} are missing: {}\n", address,
                                    text.status().message());
      co_return text.status();
    }
    report->zip.add(fmt::format("nodes/{}/{}", folder, name), *text);
    if (name != kDebugFiles[0]) continue;
    ++report->nodes_read;
    std::istringstream lines(*text);
    for (std::string line; std::getline(lines, line);)
      report->addresses.push_back(line.substr(0, line.find(' ')));
  }
  co_return Status();
}

runtime::Task<Status> add_files_of_nodes(DebugReport* report, runtime::Env* env,
                                         runtime::Rpc* rpc) {
  for (std::set<std::string> asked; !report->addresses.empty();) {
    std::vector<runtime::Task<Status>> asks;
    for (const std::string& address : std::exchange(report->addresses, {}))
      if (asked.insert(address).second)
        asks.push_back(add_files_of_node(env, rpc, address, report));
    (void)co_await runtime::when_all(*env->executor, std::move(asks));
  }
  co_return report->nodes_read > 0 ? Status() : unavailable("no node answers on its RPC port");
}

// How to reach the first node on its RPC port.
struct RpcEntry {
  std::string address, certs;  // either may be empty
};

Result<RpcEntry> rpc_entry(const ClientFlags& flags) {
  ASSIGN_OR_RETURN(const std::vector<std::string> rpc, configured(flags, "rpc"));
  ASSIGN_OR_RETURN(const std::vector<std::string> certs, configured(flags, "certs"));
  RpcEntry entry{flags.rpc, flags.certs.empty() && !certs.empty() ? certs[0] : flags.certs};
  if (entry.address.empty() && uses_configuration(flags))
    entry.address = rpc.empty() ? kDefaultRpcAddress : rpc[0];
  return entry;
}

Status add_node_files(const RpcEntry& entry, DebugReport& report) {
  if (report.addresses.empty()) {
    if (entry.address.find(':') == std::string::npos)
      return unavailable("no node's RPC address is known").with_hint("Add --rpc HOST:PORT.");
    report.addresses.push_back(address_to_dial(entry.address));
  }
  return run_as_rpc_client(entry.certs, std::bind_front(add_files_of_nodes, &report));
}

}  // namespace

Status write_debug_zip(const ClientFlags& flags, const std::string& path) {
  // First, because choose_node() changes the variables that it depends on.
  ASSIGN_OR_RETURN(const RpcEntry entry, rpc_entry(flags));
  DebugReport report;
  report.zip.add("machine.txt", describe_machine());
  if (!flags.rpc.empty()) report.addresses.push_back(flags.rpc);
  // With --rpc alone, the default SQL address may be that of another cluster.
  const bool only_rpc = !flags.rpc.empty() && flags.config.empty() && uses_configuration(flags);
  const Status views = only_rpc ? unavailable("--sql is not given") : add_views(flags, report);
  const Status files = add_node_files(entry, report);
  if (!views.ok() && !files.ok())
    return unavailable(views.message() + "\n" + files.message()).with_hint(files.fields().hint);
  if (!views.ok()) report.errors += "the cluster's views are missing: " + views.message() + "\n";
  if (!files.ok()) {
    report.errors += fmt::format("logs, metrics and flags are missing: {}. {}\n", files.message(),
                                 files.fields().hint);
  }
  if (!report.errors.empty()) report.zip.add("errors.txt", report.errors);
  RETURN_IF_ERROR(write_new_file(path, report.zip.bytes()));
  fmt::print("{}wrote {}\n", report.errors, path);
  return {};
}

}  // namespace quorate::server
