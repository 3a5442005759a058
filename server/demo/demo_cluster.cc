#include "server/demo/demo_cluster.h"

#include <fmt/format.h>
#include <unistd.h>

#include <fstream>

#include "range/locality.h"
#include "runtime/real/machine_memory.h"
#include "server/auth_files.h"
#include "server/cli.h"
#include "server/demo/regions.h"
#include "server/make_certificates.h"
#include "server/restore_flags.h"

namespace quorate::server {
namespace {

namespace fs = std::filesystem;
constexpr int kHttpPortOffset = 30, kRpcPortOffset = 100;
constexpr auto kStartPatience = std::chrono::seconds(60);
constexpr auto kHinderedPatience = std::chrono::seconds(1);
// After a move or a restart. Shorter than usual, since somebody is watching.
constexpr auto kDemoRest = std::chrono::seconds(5);
constexpr size_t kFaultsKept = 200;

std::string loopback(int port) { return fmt::format("127.0.0.1:{}", port); }

class DropLog : public LogSink {
  void write(LogLevel, std::string_view, std::string_view) override {}
};

// One line that changes on a terminal; elsewhere a line for each change.
class Progress {
 public:
  void show(const std::string& text) {
    if (text == shown_) return;
    shown_ = text;
    fmt::print(stderr, "{}{}{}", terminal_ ? "\r\033[K" : "", text, terminal_ ? "" : "\n");
  }
  void end() {
    if (terminal_) fmt::print(stderr, "\n");
  }

 private:
  const bool terminal_ = ::isatty(2) != 0;
  std::string shown_;
};

// Makes what is missing: a demo with --data keeps its certificates and rules.
Status make_secure_files(const std::string& directory) {
  using Kind = CertificateRequest::Kind;
  for (const Kind kind : {Kind::kCa, Kind::kNode, Kind::kClient}) {
    const CertificateRequest request{kind, directory, "", {"localhost", "127.0.0.1"}, "postgres"};
    if (::access((request.stem() + ".crt").c_str(), F_OK) != 0)
      RETURN_IF_ERROR(make_certificate(request));
  }
  if (!fs::exists(directory + "/hba.conf"))
    std::ofstream(directory + "/hba.conf")
        << "hostssl all postgres all cert\nhostssl all all all scram-sha-256\n";
  return {};
}

}  // namespace

DemoCluster::DemoCluster(DemoFlags flags)
    : flags_(std::move(flags)),
      directory_(flags_.data.empty()
                     ? fs::temp_directory_path() / fmt::format("quorate-demo-{}", getpid())
                     : fs::path(flags_.data)),
      sink_(flags_.verbose ? make_stderr_sink() : std::make_unique<DropLog>()) {
  for (size_t slot = 0; slot < kDemoNodesMax; ++slot) {
    const DemoNode& node = slots_.emplace_back(board_, slot);
    host(node).rpc_address = loopback(sql_port(node) + kRpcPortOffset);
  }
}

DemoCluster::~DemoCluster() {
  stop();
  std::error_code ignored;
  if (flags_.data.empty()) fs::remove_all(directory_, ignored);
}

void DemoCluster::stop() {
  running_ = false;
  for (DemoNode& node : slots_) node.retire();
}

Status DemoCluster::start_all(sql::DemoControl* control) {
  control_ = control;
  for (const std::string& name : flags_.regions) RETURN_IF_ERROR(check_region(name));
  if (first_count() > kDemoNodesMax)
    return invalid_argument(fmt::format("a demo has at most {} nodes", kDemoNodesMax));
  if (flags_.secure) RETURN_IF_ERROR(make_secure_files(certs()));
  Progress progress;
  RETURN_IF_ERROR(start_nodes(first_count(), std::bind_front(&Progress::show, &progress)));
  progress.end();
  running_ = true;
  return {};
}

size_t DemoCluster::first_count() const {
  return std::max(static_cast<size_t>(flags_.nodes), flags_.regions.size());
}

Status DemoCluster::start_nodes(size_t count, const Show& show) {
  // The nodes of an earlier run start together, since none serves without a quorum.
  for (DemoNode& node : slots_) {
    std::error_code ignored;
    if (!fs::exists(directory(node.slot()) / range::Cluster::kIdentityFile, ignored)) continue;
    RETURN_IF_ERROR(start(node));
    count = std::max(count, node.slot() + 1);
  }
  // New ones start in turn, since ids go by the order of joining.
  for (size_t slot = 0; slot < count; ++slot) {
    show(fmt::format("node {} of {} is starting", slot + 1, count));
    if (Status joined = join(slots_[slot]); !joined.ok() && !slots_[slot].view().removed())
      return joined;
  }
  RETURN_IF_ERROR(wait_replicated(show));
  return heal();  // sets the delays between regions
}

Status DemoCluster::rebuild(const std::string& url, const DemoNode::Caller& caller) {
  std::lock_guard lock(adding_);
  const fs::path lost = directory_ / "lost";
  std::error_code ignored;
  if (!fs::create_directory(lost, ignored))
    return failed_precondition("could not create " + lost.string() + ", or it is there already");
  const size_t count = std::max(first_count(), std::min<size_t>(3, nodes().size()));
  const Show silent = [](const std::string&) {};
  rebuilding_ = true;
  forget_nodes(caller);
  Status done = move_directories(directory_, lost);
  if (done.ok()) {
    // The printed address of the page stays valid.
    const fs::path token = directory(0).filename() / node::LivePage::kTokenFile;
    fs::create_directory(directory(0), lost / token.parent_path(), ignored);
    fs::copy_file(lost / token, directory_ / token, ignored);
    done = join(slots_[0], url);
    if (done.ok()) done = start_nodes(count, silent);
    if (!done.ok()) {
      forget_nodes({});
      for (const DemoNode& node : slots_) fs::remove_all(directory(node.slot()), ignored);
    }
  }
  if (done.ok()) {
    fs::remove_all(lost, ignored);
  } else if (move_directories(lost, directory_).ok()) {
    fs::remove(lost, ignored);
    if (start_nodes(count, silent).ok()) done = done.with_context("the old cluster is back");
  }
  rebuilding_ = false;
  return done;
}

// Their faults go with them.
void DemoCluster::forget_nodes(const DemoNode::Caller& caller) {
  for (DemoNode& node : slots_) node.kill(caller, "the cluster is being rebuilt");
  for (DemoNode& node : slots_) {
    node.forget();
    host(node).clock_ms = 0;
    host(node).disk_full = false;
    for (const DemoNode& other : slots_) {
      link(node, other).cut = false;
      link(node, other).delay_ms = 0;
    }
  }
}

Status DemoCluster::move_directories(const fs::path& from, const fs::path& to) {
  for (const DemoNode& node : slots_) {
    const fs::path name = directory(node.slot()).filename();
    std::error_code error;
    if (fs::exists(from / name, error)) fs::rename(from / name, to / name, error);
    if (error)
      return unavailable("could not move " + (from / name).string() + ": " + error.message());
  }
  return {};
}

Status DemoCluster::wait_replicated(const Show& show) {
  const std::vector<DemoNode*> all = nodes();
  const size_t witnesses = std::ranges::count_if(
      all, [this](const DemoNode* n) { return fs::exists(witness_mark(n->slot())); });
  const auto wanted =
      std::min<size_t>(3, range::placement::voters_possible(all.size() - witnesses, witnesses));
  const auto deadline = std::chrono::steady_clock::now() + kStartPatience;
  for (;;) {
    size_t ranges = 0, ready = 0;
    for (DemoNode* node : all) {
      for (const range::RangeStatus& s : node->led_ranges()) {
        ++ranges;
        ready += s.descriptor.voters() >= wanted;
      }
    }
    show(fmt::format("{} nodes serving, {} of {} ranges replicated on {} nodes", all.size(), ready,
                     ranges, wanted));
    if (ranges >= 3 && ready == ranges) return {};
    if (std::chrono::steady_clock::now() > deadline)
      return unavailable("the ranges were not replicated in time");
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

std::vector<DemoNode*> DemoCluster::nodes() {
  std::vector<DemoNode*> joined;
  for (DemoNode& node : slots_)
    if (const DemoNode::View view = node.view(); view.id != 0 && !view.removed())
      joined.push_back(&node);
  return joined;
}

Result<DemoNode*> DemoCluster::find(uint64_t id) {
  std::vector<uint64_t> ids;
  for (DemoNode* node : nodes())
    if (ids.emplace_back(node->view().id) == id) return node;
  return invalid_argument(
      fmt::format("there is no node {}; the nodes are {}", id, fmt::join(ids, ", ")));
}

Status DemoCluster::start(DemoNode& node, const std::string& restore_from) {
  const size_t count = std::max({first_count(), nodes().size(), node.slot() + 1});
  NodeThread::Options options;
  options.env.data_directory = directory(node.slot()).string();
  options.env.cpu_limit = flags_.cpu_limit;
  options.env.log = sink_.get();
  options.env.log_least = LogLevel::kInfo;
  options.env.log_tag = fmt::format("n{}", node.slot() + 1);
  options.first = node.slot() == 0;
  options.storage.directory = (directory_ / "backups").string();
  std::error_code ignored;  // a backup will report it
  fs::create_directories(options.storage.directory, ignored);
  if (flags_.secure) {
    RETURN_IF_ERROR(load_auth_files(certs() + "/hba.conf", "", &options.node));
    RETURN_IF_ERROR(load_certificates(certs(), options.env, &options.node.auth));
  }
  if (!restore_from.empty()) {
    const RestoreFlags restore{.from = restore_from};
    ASSIGN_OR_RETURN(options.node.restore_from, restore.request());
  }
  options.node.demo = control_;
  options.node.settings = flags_.settings;
  options.node.auth.without_lease = true;
  options.node.space.memory = runtime::machine_memory() / 4 / count;
  node::KvNodeOptions& kv = options.node.kv;
  kv.address = host(node).rpc_address;
  kv.sql_address = options.node.sql_listen = sql_address(node);
  kv.http_address = options.node.http_listen = http_address(node);
  kv.version = kVersion;
  for (size_t slot = 0; slot < count; ++slot) kv.join.push_back(board_.hosts[slot].rpc_address);
  kv.single = count == 1;
  kv.witness = fs::exists(witness_mark(node.slot()));
  kv.upkeep.step = std::chrono::milliseconds(100);
  kv.upkeep.placement.rest = kv.upkeep.placement.restart_grace = kDemoRest;
  kv.upkeep.placement.locality = localities_.of(node.slot());
  RETURN_IF_ERROR(range::check_locality(kv.upkeep.placement.locality));
  return node.start(std::move(options));
}

// Whether its clock is off, or it cannot talk to a majority.
bool DemoCluster::hindered(const DemoNode& node) {
  const std::vector<DemoNode*> all = nodes();
  const auto reached = std::ranges::count_if(all, [&](const DemoNode* other) {
    return other->view().state == DemoNode::State::kRunning && !link(node, *other).cut &&
           !link(*other, node).cut;
  });
  return running() && (host(node).clock_ms != 0 || 2 * reached <= std::ssize(all));
}

Result<bool> DemoCluster::wait_serving(DemoNode& node) {
  const auto began = std::chrono::steady_clock::now();
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(10))) {
    const DemoNode::View now = node.view();
    RETURN_IF_ERROR(now.failure);
    if (now.state != DemoNode::State::kRunning)
      return failed_precondition("the node was stopped while it started");
    if (now.serving) return true;
    const auto patience = hindered(node) ? kHinderedPatience : kStartPatience;
    if (std::chrono::steady_clock::now() - began > patience) return false;
  }
}

Status DemoCluster::join(DemoNode& node, const std::string& restore_from) {
  RETURN_IF_ERROR(start(node, restore_from));
  ASSIGN_OR_RETURN(const bool serving, wait_serving(node));
  if (serving) return {};
  node.kill({}, "");
  return failed_precondition("the node at " + sql_address(node) + " did not start in time");
}

Result<DemoNode*> DemoCluster::add(const std::string& locality, bool witness) {
  std::lock_guard lock(adding_);
  const std::vector<DemoNode*> others = nodes();
  const auto unused = std::ranges::find_if(slots_, [](const DemoNode& node) {
    const DemoNode::View view = node.view();
    return view.id == 0 && !view.removed();
  });
  if (unused == slots_.end())
    return resource_exhausted(fmt::format("a demo has at most {} nodes", kDemoNodesMax));
  if (std::ranges::all_of(others, [this](const DemoNode* other) { return hindered(*other); }))
    return failed_precondition("a node can only join a cluster that has a quorum; heal it first");
  DemoNode& node = *unused;
  RETURN_IF_ERROR(localities_.give(node.slot(), locality));
  const fs::path mark = witness_mark(node.slot());
  std::error_code ignored;
  fs::remove(mark, ignored);
  if (witness && !std::ofstream(mark)) return unavailable("could not write " + mark.string());
  RETURN_IF_ERROR(join(node));
  for (const DemoNode* other : others) heal_link(node, *other);
  return &node;
}

void DemoCluster::heal_link(const DemoNode& a, const DemoNode& b) {
  if (&a == &b) return;
  link(a, b).cut = link(b, a).cut = false;
  link(a, b).delay_ms = link(b, a).delay_ms = region_delay_ms(region(a), region(b));
}

Status DemoCluster::heal() {
  const std::vector<DemoNode*> all = nodes();
  for (const DemoNode* node : all) {
    for (const DemoNode* other : all) heal_link(*node, *other);
    host(*node).clock_ms = 0;
    host(*node).disk_full = false;
  }
  Status outcome;
  for (DemoNode* node : all) {
    node->resume();
    node->undrain();
    if (Status started = start(*node); !started.ok()) outcome = started;
  }
  RETURN_IF_ERROR(outcome);
  for (DemoNode* node : all) {
    const Result<bool> serving = wait_serving(*node);
    if (node->view().removed()) continue;
    RETURN_IF_ERROR(serving);
    if (!*serving)
      return failed_precondition(fmt::format("node {} does not serve yet", node->view().id));
  }
  return {};
}

std::string DemoCluster::sql_address(const DemoNode& node) const {
  return loopback(sql_port(node));
}

std::string DemoCluster::http_address(const DemoNode& node) const {
  return loopback(sql_port(node) + kHttpPortOffset);
}

std::string DemoCluster::page_url(const DemoNode& node) const {
  std::string token;
  if (flags_.secure) std::ifstream(directory(node.slot()) / node::LivePage::kTokenFile) >> token;
  return "http://" + http_address(node) + (token.empty() ? "/" : "/#token=" + token);
}

std::string DemoCluster::certs() const { return fs::absolute(directory_ / "certs").string(); }

fs::path DemoCluster::directory(size_t slot) const {
  return directory_ / fmt::format("n{}", slot + 1);
}

fs::path DemoCluster::witness_mark(size_t slot) const { return directory(slot) += ".witness"; }

std::string DemoCluster::database() const {
  if (!flags_.secure) return "postgres";
  std::string path;
  for (const char c : certs()) {
    if (c == '\'' || c == '\\') path += '\\';
    path += c;
  }
  return fmt::format(
      "dbname=postgres sslmode=verify-full sslrootcert='{0}/ca.crt' "
      "sslcert='{0}/client.postgres.crt' sslkey='{0}/client.postgres.key'",
      path);
}

std::string DemoCluster::admin_flags() const {
  std::string flags = "--rpc " + board_.hosts[0].rpc_address;
  if (!flags_.secure) return flags;
  flags += " --certs '";
  for (const char c : certs()) flags += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return flags + "'";
}

int64_t DemoCluster::record(std::string words) {
  std::lock_guard lock(history_mutex_);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  int64_t at_us = now / std::chrono::microseconds(1);
  if (!history_.empty()) at_us = std::max(at_us, history_.back().at_us + 1);
  history_.push_back({at_us, std::move(words)});
  if (history_.size() > kFaultsKept) history_.pop_front();
  return at_us;
}

void DemoCluster::forget(int64_t at_us) {
  std::lock_guard lock(history_mutex_);
  std::erase_if(history_, [at_us](const Fault& fault) { return fault.at_us == at_us; });
}

std::deque<DemoCluster::Fault> DemoCluster::history() const {
  std::lock_guard lock(history_mutex_);
  return history_;
}

}  // namespace quorate::server
