#include "server/cli.h"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cmath>
#include <iostream>

#include "base/log_format.h"
#include "range/locality.h"
#include "range/wire/rpc_methods.h"
#include "runtime/memory_pressure.h"
#include "runtime/real/machine_cores.h"
#include "runtime/real/machine_memory.h"
#include "runtime/real/memory_watch.h"
#include "runtime/real/signals.h"
#include "runtime/real/tls.h"
#include "server/admin_client.h"
#include "server/assess/assess.h"
#include "server/auth_files.h"
#include "server/cert_command.h"
#include "server/client/commands.h"
#include "server/config_option.h"
#include "server/debug_files.h"
#include "server/demo/demo.h"
#include "server/demo/learn.h"
#include "server/demo/lessons.h"
#include "server/inspect.h"
#include "server/node_thread.h"
#include "server/restore_flags.h"
#include "server/rpc_client.h"
#include "server/span_file.h"

namespace quorate::server {
namespace {

int fail(const Status& status) {
  fmt::print(stderr, "quorate: {}\n", status.message());
  if (!status.fields().hint.empty()) fmt::print(stderr, "hint: {}\n", status.fields().hint);
  return 1;
}

using node::is_loopback;

// A node tries to reach a lost peer at least every one and a half seconds.
constexpr runtime::Duration kClaimWait = std::chrono::seconds(3);

std::string check_address(const std::string& address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos || colon == 0)
    return "expected HOST:PORT, got \"" + address + "\"";
  const std::string port = address.substr(colon + 1);
  const bool digits = !port.empty() && port.size() <= 5 &&
                      port.find_first_not_of("0123456789") == std::string::npos;
  if (!digits || std::stoul(port) > 65535) return "\"" + port + "\" is not a port";
  return "";
}

std::string host_part(const std::string& address) { return address.substr(0, address.rfind(':')); }
std::string port_part(const std::string& address) { return address.substr(address.rfind(':')); }

// 0.0.0.0 or [::], in any spelling.
bool is_wildcard(const std::string& address) {
  const std::string host = host_part(address);
  return host.find_first_not_of("0.:[]") == std::string::npos || host == "[::ffff:0.0.0.0]";
}

bool lacks_port(const std::string& address) {
  return address.ends_with(']') || address.find(':') == std::string::npos;
}

std::string check_advertised(const std::string& given) {
  const std::string address = lacks_port(given) ? given + ":1" : given;
  if (std::string wrong = check_address(address); !wrong.empty()) return wrong;
  if (host_part(address).find(':') != std::string::npos && !host_part(address).ends_with(']'))
    return "write an IPv6 address in brackets";
  if (is_wildcard(address) || std::stoul(port_part(address).substr(1)) == 0)
    return "other nodes cannot connect to \"" + given + "\"";
  return "";
}

// If a memtable holds its rows until their old versions expire, its checkpoint need not write those.
// That is worth a smaller page cache. But a small node needs its first 512 MiB for its sessions.
uint64_t default_store_memory() {
  // Room that large memtables take could not be counted on for writes (range/store/write_room.h).
  if (runtime::address_space_is_limited()) return 0;
  const uint64_t memory = runtime::machine_memory();
  const uint64_t spare = memory - std::min(memory, uint64_t{512} << 20);
  return std::min({memory / 4, spare / 2, uint64_t{768} << 20});
}

struct StartFlags {
  std::string data, sql = kDefaultSqlAddress, rpc = kDefaultRpcAddress, http, log_level = "info";
  std::string advertise, locality;
  std::vector<std::string> join;
  std::string hba, password_file, certs;
  std::string log_format = "text", trace_file;
  ObjectStorageFlags storage;
  RestoreFlags restore;
  sql::SettingValues settings;
  bool audit = false;
  bool witness = false;
  bool single = false, bootstrap = false, insecure = false;
  uint32_t merge_after = 600;                                             // seconds
  uint32_t replace_after = 300;                                           // seconds
  uint64_t split_size = 0;                                                // 0: the default
  uint32_t min_history = 0;                                               // seconds; 0: the default
  uint32_t finalize_after = 24 * 3600, drain_wait = 0, drain_limit = 30;  // seconds
  uint32_t newest = version_number(kNewestVersion);
  uint64_t sql_memory = runtime::machine_memory() / 4;
  uint64_t lock_pages = 0;
  uint64_t store_memory = default_store_memory();
  uint32_t cores = std::min(runtime::machine_cores(), runtime::kCoresMax);
  std::string spread = "auto";
  double cpu_limit = 0, thread_cpu_limit = 0;
  bool measure_locks = false;
};

LogLevel parse_level(const std::string& name) {
  if (name == "debug") return LogLevel::kDebug;
  if (name == "warning") return LogLevel::kWarning;
  if (name == "error") return LogLevel::kError;
  return LogLevel::kInfo;
}

// What `start` tells whatever the log level: a plain line, or an event where the log is JSON.
struct StartMessages {
  void tell(LogLevel level, std::string_view prefix, std::string_view text) const {
    if (json != nullptr)
      json->write(level, "", text);
    else
      fmt::print(stderr, "{}{}\n", prefix, text);
  }
  int failure(const Status& status) const {
    if (json == nullptr) return fail(status);
    const std::string& hint = status.fields().hint;
    json->write(LogLevel::kError, "", status.message() + (hint.empty() ? "" : "; hint: " + hint));
    return 1;
  }
  LogSink* json;
};

// False, with a message, where the node must not start.
bool check_start_flags(const StartFlags& flags, const StartMessages& messages) {
  if (flags.single == !flags.join.empty()) {
    fmt::print(stderr, "quorate: give either --single or --join HOST:PORT,...\n");
    return false;
  }
  // Whoever speaks to a node as another node may do as much as a client.
  for (const auto& [flag, listens] : {std::pair("--sql", flags.sql), {"--rpc", flags.rpc}}) {
    if (is_loopback(listens) || (!flags.hba.empty() && !flags.certs.empty())) continue;
    if (flags.insecure) {
      messages.tell(
          LogLevel::kWarning, "quorate: warning: ",
          fmt::format("--insecure: {} {} is reachable from other machines", flag, listens));
      continue;
    }
    fmt::print(
        stderr,
        "quorate: {} {} is reachable from other machines, which needs authentication and TLS.\n"
        "hint: listen on 127.0.0.1, give both --hba and --certs, or add --insecure if everyone who "
        "can reach it may do everything.\n",
        flag, listens);
    return false;
  }
  if (!flags.hba.empty() && flags.certs.empty() && !flags.insecure) {
    fmt::print(stderr,
               "quorate: --hba needs --certs, because without them anyone can read all data "
               "through the RPC port.\n"
               "hint: make them with `quorate cert`, or add --insecure if everyone who can reach "
               "that port may do everything.\n");
    return false;
  }
  if (flags.witness && flags.single) {
    fmt::print(stderr, "quorate: --single excludes --witness\n");
    return false;
  }
  if (flags.audit && parse_level(flags.log_level) > LogLevel::kInfo) {
    fmt::print(stderr, "quorate: --audit needs --log-level info or debug\n");
    return false;
  }
  if (flags.newest < version_number(kOldestVersion)) {
    messages.tell(
        LogLevel::kWarning, "quorate: warning: ",
        fmt::format("--newest {} is older than this release serves: cluster version {} is used",
                    flags.newest, version_number(kOldestVersion)));
  }
  if (!flags.advertise.empty() || !is_wildcard(flags.rpc)) return true;
  fmt::print(stderr,
             "quorate: --rpc {} is no address that other machines can connect to.\n"
             "hint: add --advertise with this machine's name or address.\n",
             flags.rpc);
  return false;
}

int start(const StartFlags& flags, const CLI::App* command) {
  const bool json = flags.log_format == "json";
  std::atomic<uint64_t> node_id = 0;
  const auto to_stderr = make_stderr_sink(json ? LogFormat::kJson : LogFormat::kText, &node_id);
  const auto sink = std::make_unique<RecentLog>(*to_stderr);
  const StartMessages messages{json ? sink.get() : nullptr};
  if (!check_start_flags(flags, messages)) return 2;
  NodeThread::Options options;
  options.env.data_directory = flags.data;
  options.env.log = sink.get();
  options.env.log_least = parse_level(flags.log_level);
  options.env.cores = flags.cores;
  options.env.cpu_limit = flags.cpu_limit;
  if (flags.cpu_limit > 0)
    options.env.cores = std::min(flags.cores, static_cast<uint32_t>(std::ceil(flags.cpu_limit)));
  if (flags.thread_cpu_limit > 0) {
    options.env.cpu_limit = flags.thread_cpu_limit;
    options.env.limits_each_thread = true;
  }
  options.env.measures_locks = flags.measure_locks;
  if (flags.spread == "always") options.env.spread = runtime::SpreadMode::kAlways;
  if (flags.spread == "shuffle") options.env.spread = runtime::SpreadMode::kShuffle;
  options.first = flags.single;
  const std::string flags_text = given_options(command);  // for `quorate debug zip`
  options.prepare = [&](node::Node& node) { serve_debug_files(node.kv(), flags_text, *sink); };
  options.storage = flags.storage;
  options.node.sql_listen = flags.sql;
  options.node.http_listen = flags.http;
  options.node.settings = flags.settings;
  options.node.insecure = flags.insecure;
  options.node.space.memory = flags.sql_memory;
  options.node.catalog.bytes_max = runtime::machine_memory() / 16;
  options.locked_store_bytes = flags.lock_pages;
  node::KvNodeOptions& kv = options.node.kv;
  kv.engine.large_memtable_bytes = flags.store_memory / 2;
  kv.listen = kv.address = flags.rpc;
  kv.sql_address = flags.sql;
  if (!flags.advertise.empty()) {
    kv.address = flags.advertise + (lacks_port(flags.advertise) ? port_part(flags.rpc) : "");
    if (is_wildcard(flags.sql)) kv.sql_address = host_part(kv.address) + port_part(flags.sql);
  }
  kv.http_address = flags.http;
  kv.version = kVersion;
  kv.join = flags.join;
  kv.on_identity = [&node_id](NodeId id) { node_id = id.value; };
  kv.single = flags.single;
  // No other machine can have had a member at a loopback address, so a local trial starts at once.
  if (!is_loopback(kv.address)) kv.claim_wait = kClaimWait;
  kv.bootstrap = flags.bootstrap;
  kv.upkeep.placement.merge_after = std::chrono::seconds(flags.merge_after);
  kv.upkeep.replace_after = std::chrono::seconds(flags.replace_after);
  if (flags.split_size != 0) kv.upkeep.split_bytes = flags.split_size;
  if (flags.min_history != 0) {
    kv.upkeep.history = std::chrono::seconds(flags.min_history);
    kv.upkeep.collect_every = kv.upkeep.history / 3;
  }
  kv.upkeep.placement.locality = flags.locality;
  kv.witness = flags.witness;
  kv.newest = std::max(Version(flags.newest), kOldestVersion);
  kv.finalize_after = std::chrono::seconds(flags.finalize_after);
  options.node.drain_wait = std::chrono::seconds(flags.drain_wait);
  options.node.keep_quorum = true;
  options.drain = std::chrono::seconds(flags.drain_limit);
  if (Status s = load_auth_files(flags.hba, flags.password_file, &options.node); !s.ok())
    return messages.failure(s);
  const std::function<Status()> reload_rules = options.node.auth.reload;
  options.node.auth.audit = flags.audit;
  if (Status s = load_certificates(flags.certs, options.env, &options.node.auth); !s.ok())
    return messages.failure(s);
  if (!flags.restore.from.empty()) {
    const Result<sql::RestoreRequest> request = flags.restore.request();
    if (!request.ok()) return messages.failure(request.status());
    options.node.restore_from = *request;
  }
  const Logger log(sink.get(), options.env.log_least);
  if (!flags.trace_file.empty()) {
    const auto spans = open_span_file(flags.trace_file, log);
    if (!spans.ok()) return messages.failure(spans.status());
    options.node.write_span = *spans;
  }
  const auto reload = [&reload_rules, &options, &messages] {
    const auto tell = [&messages](const std::string& flag, const Status& loaded) {
      messages.tell(loaded.ok() ? LogLevel::kInfo : LogLevel::kWarning, "quorate: ",
                    flag + (loaded.ok() ? " reloaded" : " not reloaded: " + loaded.message()));
    };
    if (reload_rules) tell("--hba", reload_rules());
    if (options.env.certificates) tell("--certs", options.env.certificates->reload());
    if (!options.node.auth.reload)
      messages.tell(LogLevel::kInfo, "quorate: ", "nothing to reload without --hba or --certs");
  };

  log.info("starting quorate {}: data in \"{}\", SQL on {}, RPC on {}", kVersion, flags.data,
           flags.sql, flags.rpc);
  for (const std::string& warning : misspelt_variables(environ, environment_variables(command)))
    log.warning("{}", warning);
  NodeThread node(options);
  runtime::Signals signals(
      [&node](int count) {
        if (count > 1) std::_Exit(1);
        node.request_stop(true);
      },
      reload);
  const runtime::MemoryWatch memory_watch(flags.sql_memory);
  if (Status opened = node.open(); !opened.ok())
    return opened.code() == StatusCode::kCancelled ? 0 : messages.failure(opened);
  auto started = node.started();
  Status status = started.get();
  if (status.ok()) {
    messages.tell(LogLevel::kInfo, "",
                  fmt::format("quorate {} serves clients:  psql \"host={} port={} user=postgres\"",
                              kVersion, flags.sql.substr(0, flags.sql.rfind(':')),
                              flags.sql.substr(flags.sql.rfind(':') + 1)));
  }
  Status ended = node.join();
  if (!ended.ok() && ended.code() != StatusCode::kCancelled) return messages.failure(ended);
  log.info("stopped");
  return 0;
}

// Prints `done` after a success.
int as_client(const std::string& certs, const RpcClientWork& work, std::string_view done = {}) {
  const Status outcome = run_as_rpc_client(certs, work);
  if (!outcome.ok()) return fail(outcome);
  if (!done.empty()) fmt::print("{}\n", done);
  return 0;
}

runtime::Task<Status> call_node_at(runtime::Env* env, runtime::Rpc* rpc, std::string address,
                                   runtime::RpcMethod method) {
  const runtime::Instant deadline = env->executor->now() + std::chrono::seconds(60);
  const auto answer = co_await rpc->call(env->network->peer(address), method, Bytes(), deadline);
  if (answer.status().code() == StatusCode::kDeadlineExceeded)
    co_return unavailable("no node answers at " + address);
  co_return answer.status();
}

void add_cpu_limit(CLI::App& command, double& cores) {
  command
      .add_option("--cpu-limit", cores,
                  "for experiments: cores that a node may use, such as 0.15. Default: no limit")
      ->check(CLI::Range(0.05, 1024.0))
      ->check([](const std::string& text) {
        return std::isnan(std::strtod(text.c_str(), nullptr)) ? "must be a number" : "";
      });
}

void add_default_isolation(CLI::App& command, sql::SettingValues& settings) {
  const auto store = [&settings](std::string level) {
    std::ranges::replace(level, '-', ' ');
    settings["default_transaction_isolation"] = std::move(level);
  };
  const auto with_dashes = [](std::string level) {
    std::ranges::replace_if(level, [](char c) { return c == ' ' || c == '_'; }, '-');
    return level;
  };
  command
      .add_option_function<std::string>("--default-isolation", store,
                                        "default isolation level; ALTER SYSTEM overrides it")
      ->transform(CLI::IsMember({"serializable", "repeatable-read", "read-committed"},
                                CLI::ignore_case, with_dashes))
      ->default_str("serializable");
}

void add_storage_flags(CLI::App* start, ObjectStorageFlags& flags) {
  start
      ->add_option("--backup-dir", flags.directory,
                   "existing directory for file:// backups, which all nodes share")
      ->type_name("DIR");
  CLI::Option* endpoint =
      start
          ->add_option("--s3-endpoint", flags.endpoint,
                       "server for s3:// backups, as https://HOST[:PORT] or http://HOST[:PORT]")
          ->type_name("URL");
  start->add_option("--s3-region", flags.region, "region of the buckets")
      ->capture_default_str()
      ->needs(endpoint);
  start
      ->add_option("--s3-credentials", flags.credentials_file,
                   "AWS credentials file; changes need no restart. Default: the variables "
                   "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN")
      ->type_name("FILE")
      ->needs(endpoint);
}

void add_upgrade_flags(CLI::App* start, StartFlags& flags) {
  start
      ->add_option("--drain-wait", flags.drain_wait,
                   "seconds that /health fails after SIGTERM before sessions are closed")
      ->capture_default_str();
  start
      ->add_option("--drain-limit", flags.drain_limit,
                   "seconds that a stopping node waits for open transactions, and for its ranges "
                   "to have a quorum without it")
      ->capture_default_str();
  start
      ->add_option("--finalize-after", flags.finalize_after,
                   "seconds that all nodes run a new release before the upgrade becomes final")
      ->capture_default_str();
  start
      ->add_option("--newest", flags.newest,
                   "the newest cluster version that this node accepts; 5 keeps the way back to "
                   "release 0.4 open, and lower numbers count as 5")
      ->capture_default_str()
      ->check(CLI::Range(2u, version_number(kNewestVersion)));
}

void add_restore_flags(CLI::App* start, RestoreFlags& flags) {
  // An unset variable of a script must not give an empty cluster, or the newest backup.
  const auto given = [](const std::string& text) { return text.empty() ? "is empty" : ""; };
  CLI::Option* from =
      start
          ->add_option("--restore-from", flags.from,
                       "URL of a backup to restore into a new cluster; give it to every node")
          ->check(given);
  start
      ->add_option("--restore-to", flags.to,
                   "restore the state at exactly this time (UTC unless it names a zone)")
      ->check(given)
      ->needs(from);
  start
      ->add_option("--passphrase-file", flags.passphrase_file,
                   "file with the passphrase of the backup to restore")
      ->needs(from);
}

struct AdminFlags {
  std::optional<node::AdminCommand> command;
  std::string rpc = StartFlags().rpc;
  uint64_t node = 0;
  std::vector<uint64_t> nodes;
  bool accept_empty = false;
  uint64_t snapshot_rate = 0;
  uint32_t timeout = 0;                       // seconds; 0: the command's default
  std::optional<node::AdminCommand> variant;  // that a flag has chosen
};

void add_admin_commands(CLI::App& app, CLI::App* nodes, const CLI::Validator& address,
                        AdminFlags& flags) {
  using Command = node::AdminCommand;
  const auto add = [&](CLI::App* parent, const char* name, Command command, uint32_t timeout,
                       const char* help) {
    CLI::App* sub = parent->add_subcommand(name, help);
    CLI::Option* rpc =
        sub->add_option("--rpc", flags.rpc, "RPC address of any node")->check(address);
    if (command == Command::kDecommission)
      rpc->required()->description("RPC address of any node; without ids, of the one that leaves");
    else
      rpc->capture_default_str();
    sub->add_option("--timeout", flags.timeout, fmt::format("seconds to wait; default {}", timeout))
        ->check(CLI::PositiveNumber);
    sub->callback([&flags, command, timeout] {
      flags.command = flags.variant.value_or(command);
      if (command == Command::kDecommission && !flags.nodes.empty())
        flags.command = Command::kDecommissionNodes;
      if (flags.timeout == 0) flags.timeout = timeout;
    });
    return sub;
  };
  const auto variant = [&flags](CLI::App* sub, const char* name, Command command,
                                const char* help) {
    return sub->add_flag_callback(name, [&flags, command] { flags.variant = command; }, help);
  };
  const auto ids = [&flags](CLI::App* sub) {
    return sub->add_option("nodes", flags.nodes, "their ids")->check(CLI::Range(1, INT32_MAX));
  };
  add(nodes, "status", Command::kStatus, 10, "list the nodes of the cluster");
  variant(add(nodes, "wait", Command::kWait, 300,
              "wait until every range has all its replicas, up to date"),
          "--balanced", Command::kWaitBalanced, "also until no replica or lease is left to move");
  ids(add(nodes, "decommission", Command::kDecommission, 24 * 3600,
          "move all replicas away from nodes, then remove and stop them"));
  ids(add(nodes, "recommission", Command::kRecommission, 30,
          "cancel the decommission or the drain of nodes"))
      ->required();
  add(nodes, "remove", Command::kRemove, 30, "remove a dead node for good")
      ->add_option("node", flags.node, "its id")
      ->required();
  CLI::App* cluster = app.add_subcommand("cluster", "manage a running cluster");
  cluster->require_subcommand(1);
  CLI::App* version =
      add(cluster, "version", Command::kVersion, 60, "show, hold or finalize the cluster version");
  CLI::Option* hold =
      variant(version, "--hold", Command::kHold, "keep the version until --finalize");
  variant(version, "--finalize", Command::kFinalize, "raise the version now; this cannot be undone")
      ->excludes(hold);
  CLI::App* balance = add(cluster, "balance", Command::kBalance, 30,
                          "show, pause or resume the moves for space and load");
  CLI::Option* pause = variant(balance, "--pause", Command::kPause,
                               "start no such move; repairs and decommissions go on");
  variant(balance, "--resume", Command::kResume, "start them again")->excludes(pause);
  balance
      ->add_option(
          "--rate", flags.snapshot_rate,
          "bytes a second at which each node copies replicas, also for repairs; 64MB at first")
      ->transform(CLI::AsSizeValue(false))
      ->check(CLI::Range(uint64_t{8} << 20, uint64_t{16} << 30));
  CLI::App* recover = add(cluster, "recover", Command::kPlanRecovery, 300,
                          "serve again after a quorum is lost for good; this can lose commits");
  recover->add_option("--lost", flags.nodes, "ids of the nodes that will never run again, if any")
      ->delimiter(',')
      ->check(CLI::Range(1, INT32_MAX));
  variant(recover, "--apply", Command::kRecover, "carry the plan out; this cannot be undone");
  recover->add_flag("--accept-empty", flags.accept_empty, "give up rows that no survivor has");
}

int administer(const AdminFlags& flags, const std::string& certs) {
  node::AdminRequest request{*flags.command, NodeId(flags.node)};
  for (const uint64_t id : flags.nodes) request.nodes.emplace_back(id);
  request.accept_empty = flags.accept_empty;
  request.snapshot_rate = flags.snapshot_rate;
  const auto run = is_of_recovery(request.command) ? run_recovery : run_admin;
  const runtime::Duration timeout = std::chrono::seconds(flags.timeout);
  return as_client(certs, [&](runtime::Env* env, runtime::Rpc* rpc) {
    return run(env, rpc, flags.rpc, request, timeout);
  });
}

CLI::App* add_learn_command(CLI::App& app, LearnFlags& flags) {
  CLI::App* sub = app.add_subcommand("learn", "short lessons on consensus, on your running demo");
  sub->add_option("lesson", flags.lesson, "its number; default: all")
      ->check(CLI::Range(size_t{1}, lessons().size()));
  sub->add_option("--port", flags.port, "the demo's --port")->capture_default_str();
  sub->add_flag("-y,--yes", flags.yes, "do not wait for Enter before each step");
  sub->add_flag("--list", flags.list, "print the lessons' titles");
  return sub;
}

struct InspectFlags {
  std::string data, type, hex;
  bool stored = false, list = false;
};

CLI::App* add_inspect_command(CLI::App& app, InspectFlags& flags) {
  CLI::App* sub = app.add_subcommand("inspect", "print a message or a stored record as text");
  CLI::Option* type = sub->add_option("type", flags.type, "a message of the .proto files");
  sub->add_option("hex", flags.hex, "its bytes in hex; default: raw bytes from standard input");
  sub->add_flag("--stored", flags.stored, "the bytes are a record as the store keeps it")
      ->needs(type);
  CLI::Option* data =
      sub->add_option("--data", flags.data, "print identity and versions of a data directory")
          ->excludes(type);
  sub->add_flag("--list", flags.list, "print all messages with their fields")->excludes(type, data);
  return sub->require_option();
}

CLI::App* add_assess_command(CLI::App& app, std::string& source, std::string& queries) {
  CLI::App* sub = app.add_subcommand(
      "assess", "tell what in a PostgreSQL schema is refused or behaves differently");
  sub->add_option(
         "source", source,
         "URL of a database, or a dump in any format; - for standard input. It is only read")
      ->required();
  sub->add_option("--queries", queries,
                  "also check an application's statements: a file of SQL, or the URL of a database "
                  "with pg_stat_statements");
  return sub->footer("Exit status: 0 if nothing is refused, 3 if something is, 1 after a failure.");
}

int run_assess(const std::string& source, const std::string& queries) {
  const Result<size_t> refusals = assess(source, queries);
  if (!refusals.ok()) return fail(refusals.status());
  return *refusals == 0 ? 0 : kExitRefused;
}

Result<std::string> inspection(const InspectFlags& flags) {
  if (flags.list) return list_contract();
  if (flags.type.empty()) return inspect_directory(flags.data);
  Bytes bytes;
  if (flags.hex.empty())
    bytes.assign(std::istreambuf_iterator<char>(std::cin), {});
  else if (!from_hex(flags.hex, bytes))
    return invalid_argument("the bytes are not valid hex");
  return inspect_message(flags.type, bytes, flags.stored);
}

int inspect(const InspectFlags& flags) {
  const Result<std::string> text = inspection(flags);
  if (!text.ok()) return fail(text.status());
  fmt::print("{}", *text);
  return 0;
}

}  // namespace

int run_command_line(int argc, char** argv) {
  CLI::App app("Quorate: a distributed SQL database that speaks PostgreSQL's protocol", "quorate");
  app.require_subcommand(1);
  app.set_version_flag("--version", fmt::format("quorate {}", kVersion), "print the version");
  app.footer(
      "Run quorate COMMAND --help for details. Other commands: `quorate bench` (TPC-C),\n`quorate "
      "check` (consistency checks on a live cluster), `quorate sim` (simulation).");
  const CLI::Validator address([](std::string& a) { return check_address(a); }, "HOST:PORT");

  StartFlags flags;
  CLI::App* start_command =
      app.add_subcommand("start", "run a node in the foreground until SIGINT or SIGTERM");
  add_config_option(start_command);
  start_command->add_option("--data", flags.data, "data directory; created if missing")->required();
  start_command->add_option("--sql", flags.sql, "listen address for SQL clients")
      ->check(address)
      ->capture_default_str();
  start_command->add_option("--rpc", flags.rpc, "listen address for other nodes")
      ->check(address)
      ->capture_default_str();
  start_command
      ->add_option("--advertise", flags.advertise,
                   "address that other nodes connect to; default: --rpc. Needed if --rpc is "
                   "0.0.0.0 or [::]")
      ->check(CLI::Validator([](std::string& a) { return check_advertised(a); }, "HOST[:PORT]"));
  start_command
      ->add_option("--http", flags.http,
                   "listen address for the live page, /health, /live and /metrics")
      ->check(address);
  start_command
      ->add_option("--locality", flags.locality,
                   "location of the node, widest tier first, as in region=eu,zone=eu-1. The "
                   "replicas of a range are spread over localities")
      ->check(
          CLI::Validator([](std::string& text) { return range::check_locality(text).message(); },
                         "NAME=VALUE,..."));
  start_command->add_flag("--single", flags.single, "run a single-node cluster");
  start_command->add_flag(
      "--witness", flags.witness,
      "run a tie-breaker for two data nodes: it votes and keeps the Raft log, but "
      "stores no rows");
  start_command
      ->add_option("--join", flags.join, "RPC addresses of cluster nodes; may include this node")
      ->delimiter(',')
      ->check(address);
  start_command->add_flag("--bootstrap", flags.bootstrap,
                          "form the cluster without `quorate init`, once all nodes of --join run "
                          "and none of them has one");
  CLI::Option* hba =
      start_command
          ->add_option("--hba", flags.hba,
                       "rules for client authentication, as in pg_hba.conf; reloaded on SIGHUP")
          ->check(CLI::ExistingFile);
  start_command
      ->add_option("--password-file", flags.password_file,
                   "file with the password of postgres, used until ALTER ROLE sets or removes it")
      ->needs(hba);
  add_restore_flags(start_command, flags.restore);
  add_default_isolation(*start_command, flags.settings);
  start_command->add_flag("--audit", flags.audit,
                          "log logins, DDL, changes of roles and operators' commands");
  start_command->add_flag(
      "--insecure", flags.insecure,
      "allow --hba without --certs, and addresses other than loopback without both");
  start_command
      ->add_option("--merge-after", flags.merge_after,
                   "seconds for which two small ranges must be quiet before they merge")
      ->check(CLI::Range(1, 365 * 24 * 3600))
      ->capture_default_str();
  start_command
      ->add_option("--replace-after", flags.replace_after,
                   "seconds before an unreachable node's replicas are replaced")
      ->check(CLI::Range(10, 7 * 24 * 3600))
      ->capture_default_str();
  start_command
      ->add_option(
          "--sql-memory", flags.sql_memory,
          "memory for all sessions. Above it they spill and then wait, and at twice as much the "
          "largest fails. Default: a quarter of the machine's memory, cgroup limit or ulimit")
      ->transform(CLI::AsSizeValue(false))
      ->check(CLI::Range(uint64_t{1} << 20, uint64_t{1} << 50))
      ->type_name("SIZE (512MB)");
  start_command
      ->add_option(
          "--store-memory", flags.store_memory,
          "memory for recent writes. More makes writes cheaper and a restart after a crash slower. "
          "Default: a quarter of the machine's memory or cgroup limit, but less below 1GB, and "
          "from 64 to 768MB")
      ->transform(CLI::AsSizeValue(false))
      ->check(CLI::Range(uint64_t{64} << 20, uint64_t{64} << 30))
      ->type_name("SIZE (256MB)");
  start_command
      ->add_option("--lock-pages", flags.lock_pages,
                   "keep up to this much of the data file in memory once it has been read, for "
                   "kernels that evict idle pages. Default: none")
      ->transform(CLI::AsSizeValue(false))
      ->check(CLI::Range(uint64_t{0}, uint64_t{1} << 50))
      ->type_name("SIZE (4GB)");
  start_command
      ->add_option(
          "--cores", flags.cores,
          "maximum number of threads for SQL sessions; with 1 they share the storage thread. "
          "Default: the cores that the process may use")
      ->check(CLI::Range(1u, runtime::kCoresMax));
  start_command
      ->add_option("--spread", flags.spread,
                   "when sessions use several threads: auto (while that raises throughput), "
                   "always, or shuffle "
                   "(for tests: they move after each transaction)")
      ->check(CLI::IsMember({"auto", "always", "shuffle"}))
      ->capture_default_str();
  // For tests that wait for garbage collection, so --help leaves it out. Old versions are kept for
  // this many seconds unless ALTER SYSTEM sets quorate.history. All nodes must have the same value.
  start_command->add_option("--min-history", flags.min_history)
      ->check(CLI::Range(1, 600))
      ->group("");
  // For benchmarks in which many small ranges imitate a large database.
  start_command->add_option("--split-size", flags.split_size)
      ->transform(CLI::AsSizeValue(false))
      ->check(CLI::Range(uint64_t{1} << 20, uint64_t{512} << 20))
      ->group("");
  add_cpu_limit(*start_command, flags.cpu_limit);
  // These two are for bench/cores, so --help leaves them out. The first holds each reactor to a
  // fraction of a core. The second adds metrics of the time under locks, which cost some speed.
  start_command->add_option("--thread-cpu-limit", flags.thread_cpu_limit)
      ->check(CLI::Range(0.01, 1.0))
      ->excludes("--cpu-limit")
      ->group("");
  start_command->add_flag("--measure-locks", flags.measure_locks)->group("");
  start_command->add_option("--log-level", flags.log_level, "debug, info, warning or error")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}))
      ->capture_default_str();
  start_command
      ->add_option("--log-format", flags.log_format, "text, or json for one object per line")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  start_command
      ->add_option("--trace-file", flags.trace_file,
                   "append a span in OTLP JSON for each statement that has a sampled traceparent")
      ->type_name("FILE");
  add_storage_flags(start_command, flags.storage);
  add_upgrade_flags(start_command, flags);

  std::string target;
  CLI::App* init_command =
      app.add_subcommand("init", "initialize a cluster of nodes started with --join (run once)");
  init_command->add_option("--rpc", target, "RPC address of any node")->required()->check(address);
  bool force_init = false;
  init_command->add_flag("--force", force_init,
                         "make a new cluster without asking the other nodes whether they have one");

  ClientCommands client_commands(app, address);
  std::string queries;
  CLI::App* assess_command = add_assess_command(app, target, queries);

  DemoFlags demo_flags;
  CLI::App* demo_command = app.add_subcommand("demo", "run a cluster in one process and open psql");
  demo_command->add_option("--nodes", demo_flags.nodes, "number of nodes")
      ->check(CLI::Range(size_t{1}, kDemoNodesMax))
      ->capture_default_str();
  demo_command
      ->add_option("--port", demo_flags.port,
                   "SQL port of the first node; the others use the following ports")
      ->check(CLI::Range(1, 65'400))
      ->capture_default_str();
  demo_command->add_option("--data", demo_flags.data,
                           "data directory; default: a temporary one, removed on exit");
  demo_command->add_flag("--no-psql", demo_flags.no_psql,
                         "only run the cluster, until SIGINT or SIGTERM");
  demo_command->add_flag("--secure", demo_flags.secure, "use TLS and client authentication");
  demo_command->add_flag("-v,--verbose", demo_flags.verbose, "show the nodes' logs");
  demo_command
      ->add_option("--regions", demo_flags.regions,
                   "place the nodes in these regions in turn, with the delays between them: eu, "
                   "us, asia, us-west, au")
      ->delimiter(',')
      ->allow_extra_args(false);
  add_default_isolation(*demo_command, demo_flags.settings);
  add_cpu_limit(*demo_command, demo_flags.cpu_limit);
  std::vector<std::string> demo_words;
  demo_command->add_option("command", demo_words, "for a running demo; see below");
  demo_command->footer(demo_commands_help());
  LearnFlags learn_flags;
  CLI::App* learn_command = add_learn_command(app, learn_flags);

  CLI::App* node_command = app.add_subcommand("node", "manage a node of a running cluster");
  node_command->require_subcommand(1);
  CLI::App* drain_command =
      node_command->add_subcommand("drain", "move all leases away from a node");
  drain_command->add_option("--rpc", target, "RPC address of the node")->required()->check(address);
  CLI::App* undrain_command =
      node_command->add_subcommand("undrain", "let a drained node take leases again");
  undrain_command->add_option("--rpc", target, "RPC address of the node")
      ->required()
      ->check(address);

  AdminFlags admin_flags;
  add_admin_commands(app, node_command, address, admin_flags);
  CertificateRequest cert_request;
  CLI::App* cert_command = add_cert_command(app, cert_request);
  InspectFlags inspect_flags;
  CLI::App* inspect_command = add_inspect_command(app, inspect_flags);
  CLI::App* version_command = app.add_subcommand("version", "print the version");
  add_certs_flags(app, flags.certs);
  add_environment_variables(start_command);

  CLI11_PARSE(app, argc, argv);
  if (version_command->parsed()) {
    fmt::print("quorate {}\n", kVersion);
    return 0;
  }
  if (start_command->parsed()) return start(flags, start_command);
  if (admin_flags.command) return administer(admin_flags, flags.certs);
  if (assess_command->parsed()) return run_assess(target, queries);
  if (inspect_command->parsed()) return inspect(inspect_flags);
  if (cert_command->parsed()) {
    const Status made = run_cert_command(cert_request);
    return made.ok() ? 0 : fail(made);
  }
  if (init_command->parsed()) {
    const auto init = [&](runtime::Env* env, runtime::Rpc* rpc) {
      return range::Membership::init(*env, *rpc, target, force_init);
    };
    return as_client(flags.certs, init, "cluster initialized; the other nodes join automatically");
  }
  if (drain_command->parsed() || undrain_command->parsed()) {
    const bool drains = drain_command->parsed();
    const auto call = [&](runtime::Env* env, runtime::Rpc* rpc) {
      return call_node_at(env, rpc, target,
                          drains ? range::Method::kDrain : range::Method::kUndrain);
    };
    return as_client(flags.certs, call,
                     drains ? "node drained; it holds no leases" : "node takes leases again");
  }
  if (client_commands.parsed()) {
    const Status status = client_commands.run(flags.certs);
    return status.ok() ? 0 : fail(status);
  }
  if (learn_command->parsed()) return run_learn(learn_flags);
  if (demo_command->parsed())
    return demo_words.empty() ? run_demo(demo_flags)
                              : send_demo_command(demo_flags.port, demo_words);
  return 2;
}

}  // namespace quorate::server
