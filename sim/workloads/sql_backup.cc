#include "sim/workloads/sql_backup.h"

#include <fmt/format.h>

#include "runtime/sync.h"

namespace quorate::sim {

using check::SqlAnswer;
using check::SqlClient;
using runtime::Random;
using runtime::Task;

SqlBackup::SqlBackup(Random random)
    : LedgerBank(random),
      random_(random.fork("backups")),
      passphrase_(random.chance(0.3) ? "open sesame" : ""),
      retention_millis_(random.chance(0.5) ? random.between(1, 8'000) : 0),
      operate_chance_(random.chance(0.3) ? 0.5 : 0.1),
      long_fault_(random.chance(0.4)),
      continuous_(random.chance(0.6)),
      copy_chance_(0.03 * static_cast<double>(random.below(3))) {}

void SqlBackup::keep_remains() {
  bucket_->copy(kLive, kRemains);
  promised_in_remains_ = promised_.size();
}

SqlBackup::Window SqlBackup::window_of(int64_t moment) const {
  constexpr int64_t kMarginMicros = 1'000'000;  // twice the greatest bound on clocks
  const auto found = std::ranges::find(acknowledged_, moment, &Window::moment);
  if (found != acknowledged_.end()) return *found;
  return {moment - kMarginMicros, moment + kMarginMicros, moment};
}

int64_t SqlBackup::draw_moment(Random* random, const ShownBackups& listed) const {
  ShownBackups choice = listed;
  std::erase_if(choice, [](const ShownBackup& backup) { return backup.from == backup.to; });
  if (choice.empty() || random->chance(0.15)) choice = listed;
  const ShownBackup& backup = choice[random->below(choice.size())];
  return random->chance(0.15) ? backup.to : draw_telling_moment(random, backup.from, backup.to);
}

std::string SqlBackup::with(std::vector<std::string> options) const {
  if (!passphrase_.empty()) options.push_back(fmt::format("passphrase = '{}'", passphrase_));
  return options.empty() ? "" : fmt::format(" WITH ({})", fmt::join(options, ", "));
}

std::string SqlBackup::check_statement(std::string_view folder) const {
  return fmt::format("CHECK BACKUP '{}'{}", Bucket::url(folder), with());
}

std::string SqlBackup::draw_backup(Random* random, std::vector<std::string> options) const {
  if (random->chance(0.2)) options.emplace_back("full");
  if (random->chance(0.4)) options.push_back(fmt::format("rate = {}", 8'192 << random->below(3)));
  if (retention_millis_ > 0)
    options.push_back(fmt::format("retention = '{} ms'", retention_millis_));
  return fmt::format("BACKUP INTO '{}'{}", Bucket::url(kLive), with(std::move(options)));
}

void SqlBackup::acknowledge(const SqlAnswer& answer, int64_t began) {
  const auto& row = answer.rows.at(0);
  const int64_t moment = shown_micros(row.at(2).value());
  promised_.push_back({row.at(1).value(), moment, moment});
  acknowledged_.push_back({began, true_time(), moment});
  env().log.info("a backup is acknowledged: {}, as of {}", *row[1], *row[2]);
}

Task<ShownBackups> SqlBackup::note_promises(SqlClient* client) {
  const std::string show = "SHOW BACKUPS";
  const Result<SqlAnswer> answer = co_await client->query(show, std::chrono::seconds(20));
  ShownBackups shown;
  if (answer.ok()) shown = shown_backups(*answer);
  for (const ShownBackup& backup : shown)
    if (std::ranges::count(promised_, backup) == 0) promised_.push_back(backup);
  co_return std::move(shown);
}

bool SqlBackup::blames_object(const Status& failure) {
  return !failure.ok() && failure.sqlstate() == sqlstate::kDataCorrupted &&
         failure.message().find("backup object") != std::string::npos;
}

void SqlBackup::judge_failure(const Status& failure) {
  if (failure.code() == StatusCode::kInternal || blames_object(failure))
    violated("no object was damaged, but a statement fails: " + std::string(failure.message()));
}

Task<void> SqlBackup::step(SqlClient* client, Random* random) {
  if (!copying_ && random->chance(copy_chance_)) {
    copying_ = true;
    co_await copy_beside_traffic(client, random);
    copying_ = false;
    co_return;
  }
  if (operators_ >= 2 || !random->chance(operators_ == 0 ? operate_chance_ : 0.02)) {
    co_await LedgerBank::step(client, random);
    co_return;
  }
  ++operators_;
  co_await operate(client, random);
  --operators_;
}

Task<void> SqlBackup::operate(SqlClient* client, Random* random) {
  if (continuous_ && random->chance(0.75)) {
    co_await tend_continuous(client, random);
    (void)co_await note_promises(client);
    co_return;
  }
  const bool checks = random->chance(0.05), detached = random->chance(0.25);
  std::vector<std::string> options;
  if (detached) options.emplace_back("detached");
  std::string text = checks ? check_statement(kLive) : draw_backup(random, std::move(options));
  const int64_t began = true_time();
  const Result<SqlAnswer> answer = co_await once(client, std::move(text));
  judge_failure(answer.status());
  if (!answer.ok() || checks) co_return;
  if (detached) {
    std::string job = answer->rows.at(0).at(0).value();
    co_await disturb(client, random, std::move(job));
  } else {
    acknowledge(*answer, began);
  }
}

// A pause may outlast the history that the cluster keeps.
Task<void> SqlBackup::disturb(SqlClient* client, Random* random, std::string job) {
  co_await rest(random->below(1'000));
  std::string text = "PAUSE JOB " + job;
  if (random->chance(0.7)) {
    (void)co_await once(client, text);
    co_await rest(random->below(random->chance(0.3) ? 10'000 : 500));
  }
  text = (random->chance(0.4) ? "CANCEL JOB " : "RESUME JOB ") + job;
  (void)co_await once(client, text);
}

Task<void> SqlBackup::await_new_object() {
  size_t objects = bucket_->size();
  for (int looks = 0; bucket_->size() <= objects && looks < 30'000; ++looks) {
    objects = bucket_->size();
    (void)co_await runtime::sleep_for(*env().executor, std::chrono::microseconds(100));
  }
}

Task<void> SqlBackup::stall_owner(std::string job) {
  const std::string ask =
      "SELECT node_id FROM quorate.jobs WHERE ended_at IS NULL AND job_id = " + job;
  SqlClient client(env(), login());
  const Result<SqlAnswer> first = co_await insist(&client, ask);
  if (!first.ok() || first->rows.empty() || cluster_->size() == 1) co_return;
  const NodeId owner(static_cast<uint32_t>(check::sql_int(first->rows[0].at(0))));
  size_t host = 0;
  while (cluster_->node(host) == nullptr || cluster_->node(host)->id() != owner)
    if (++host == cluster_->size()) co_return;
  // It has stored an object, and not yet recorded that.
  if (drawn_folder_.empty()) co_await await_new_object();
  env().log.info("{} stalls with job {}", cluster_->host(host), job);
  const std::string other = addresses()[host == 0 ? 1 : 0];
  client.close();
  const runtime::Instant end = env().executor->now() + std::chrono::seconds(25);
  while (env().executor->now() < end && cluster_->up(host)) {
    if (auto& executor = cluster_->env(host).executor(); !executor.paused()) executor.pause();
    co_await rest(300);
    if (!client.connected()) (void)co_await client.connect(other, std::chrono::seconds(1));
    const Result<SqlAnswer> now = co_await client.query(ask, std::chrono::seconds(5));
    if (now.ok() && now->rows != first->rows) break;
  }
  if (cluster_->up(host)) cluster_->env(host).executor().resume();
}

}  // namespace quorate::sim
