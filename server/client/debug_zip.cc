// `quorate debug zip`. Each column is named below, so a new column of a view can't bring users' data into the archive.
#include <fmt/format.h>
#include <sys/utsname.h>
#include <zlib.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "runtime/real/machine_cores.h"
#include "runtime/real/machine_memory.h"
#include "server/cli.h"
#include "server/client/connection.h"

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

}  // namespace

Status write_debug_zip(const ClientFlags& flags, const std::string& path) {
  RETURN_IF_ERROR(choose_node(flags));
  ASSIGN_OR_RETURN(const PqConnection connection, connect_to_node());
  PQclear(PQexec(connection.get(), "SET statement_timeout = '15s'"));
  ZipArchive zip;
  zip.add("machine.txt", describe_machine());
  std::string errors;
  for (const DebugTable& table : kDebugTables) {
    const Result<std::string> csv = read_debug_table(connection.get(), table);
    if (csv.ok())
      zip.add(table.file, *csv);
    else
      errors += csv.status().message() + "\n";
  }
  if (!errors.empty()) zip.add("errors.txt", errors);
  RETURN_IF_ERROR(write_new_file(path, zip.bytes()));
  fmt::print("{}wrote {}\n", errors, path);
  return {};
}

}  // namespace quorate::server
