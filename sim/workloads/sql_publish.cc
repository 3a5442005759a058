#include "sim/workloads/sql_publish.h"

#include <fmt/format.h>

namespace quorate::sim {

using runtime::Random;
using runtime::Task;

namespace {

struct Redefinition {
  bool sends = false;
  const char* members = nullptr;
  const char* actions = "insert";
};
constexpr Redefinition kRedefinitions[] = {{true, "TABLE posts"},
                                           {true, "TABLE posts WHERE (id < 0)"},
                                           {true, "TABLES IN SCHEMA public"},
                                           {true, "ALL TABLES"},
                                           {false, "TABLE spare"},
                                           {false, "TABLE spare"},
                                           {false, "TABLE posts WHERE (id > 0)"},
                                           {false, "TABLES IN SCHEMA public", "update"}};

std::set<int64_t> post_numbers(const check::SqlAnswer& answer) {
  std::set<int64_t> out;
  for (const auto& row : answer.rows) out.insert(-check::sql_int(row.at(0)));
  return out;
}

}  // namespace

// Each attempt inserts other rows. It rests after each, so that redefinitions come in between.
class SqlPublish::Posting final : public Script {
 public:
  Posting(SqlPublish& workload, Random* random)
      : w_(workload),
        inserts_(1 + random->below(4)),
        rest_ms_(random->below(uint64_t{4} << random->below(10))) {}
  void begin() override {
    numbers_.clear();
    has_inserted_ = false;
  }

  std::string next(const check::SqlAnswer&) override {
    if (std::exchange(has_inserted_, false)) {
      Post& post = w_.posts_[numbers_.back()];
      if (numbers_.size() > 1) post.previous = numbers_[numbers_.size() - 2];
      if (is_undisturbed()) post.is_sent = w_.sends_;
      return fmt::format("SELECT pg_sleep({} / 1000.0)", rest_ms_);
    }
    redefinitions_ = w_.redefinitions_;
    was_known_ = w_.sends_.has_value();
    if (numbers_.size() == inserts_) return {};
    has_inserted_ = true;
    numbers_.push_back(++w_.last_post_);
    return fmt::format("INSERT INTO posts VALUES (-{})", numbers_.back());
  }

  // A commit at the very moment when its table is published may send the earlier writes too.
  void end(const Status& outcome) {
    if (outcome.ok() && is_undisturbed()) return;
    for (const int64_t number : numbers_)
      if (const auto post = w_.posts_.find(number);
          post != w_.posts_.end() && post->second.is_sent == false)
        post->second.is_sent.reset();
  }

 private:
  bool is_undisturbed() const { return was_known_ && redefinitions_ == w_.redefinitions_; }

  SqlPublish& w_;
  const uint64_t inserts_, rest_ms_;
  bool has_inserted_ = false;  // by its last statement
  std::vector<int64_t> numbers_;
  uint64_t redefinitions_ = 0;  // these two are of the time when its last statement was sent
  bool was_known_ = false;
};

std::vector<std::string> SqlPublish::tables() const {
  return {"CREATE TABLE posts (id int PRIMARY KEY)", "CREATE TABLE spare (id int PRIMARY KEY)"};
}

std::vector<std::string> SqlPublish::definitions() const {
  return {"DROP PUBLICATION IF EXISTS news; CREATE PUBLICATION news FOR TABLE posts",
          "SELECT pg_create_logical_replication_slot('news', 'pgoutput') "
          "WHERE NOT EXISTS (SELECT FROM pg_replication_slots)"};
}

Task<void> SqlPublish::step(check::SqlClient* client, Random* random) {
  if (!is_redefining_ && random->chance(0.3)) {
    is_redefining_ = true;
    co_await redefine(client, random);
    is_redefining_ = false;
    co_return;
  }
  Posting posting(*this, random);
  Task<Status> writing = transact(client, random, &posting, "BEGIN");
  const Status outcome = co_await writing;
  posting.end(outcome);
}

Task<void> SqlPublish::redefine(check::SqlClient* client, Random* random) {
  const Redefinition& to = kRedefinitions[random->below(std::size(kRedefinitions))];
  const bool replaces = std::string_view(to.members) == "ALL TABLES" || random->chance(0.4);
  std::string text = replaces ? fmt::format(
                                    "DROP PUBLICATION news; CREATE PUBLICATION news FOR {} WITH "
                                    "(publish = '{}')",
                                    to.members, to.actions)
                              : fmt::format(
                                    "ALTER PUBLICATION news SET {}; ALTER PUBLICATION news SET "
                                    "(publish = '{}')",
                                    to.members, to.actions);
  ++redefinitions_;
  sends_.reset();
  auto changing = once(client, std::move(text));
  const Result<check::SqlAnswer> changed = co_await changing;
  if (!changed.ok()) co_return;
  // A cancelled statement does not wait until all nodes know of its change, but a strong lock does.
  changing = once(client, "LOCK TABLE spare; SELECT");
  const Result<check::SqlAnswer> known = co_await changing;
  if (!known.ok()) co_return;
  sends_ = to.sends;
  if (to.sends && random->chance(0.3)) co_await try_new_slot(client);
}

Task<void> SqlPublish::try_new_slot(check::SqlClient* client) {
  std::vector<int64_t> earlier;
  for (const auto& entry : posts_) earlier.push_back(entry.first);
  auto creating =
      once(client, fmt::format("SELECT pg_drop_replication_slot(slot_name) FROM "
                               "pg_create_logical_replication_slot('try_{}', 'pgoutput', true)",
                               redefinitions_));
  const Result<check::SqlAnswer> created = co_await creating;
  if (!created.ok()) co_return;
  auto reading = once(client, "SELECT id FROM posts");
  const Result<check::SqlAnswer> rows = co_await reading;
  if (!rows.ok()) co_return;
  const std::set<int64_t> committed = post_numbers(*rows);
  for (const int64_t number : earlier) posts_[number].is_after_slot |= !committed.contains(number);
}

std::string SqlPublish::compare(const check::SqlAnswer& rows,
                                const check::SqlAnswer& stream) const {
  const std::set<int64_t> committed = post_numbers(rows);
  std::set<int64_t> sent;
  for (const auto& row : stream.rows) {
    const int64_t number = -check::sql_int(row.at(0));
    if (!committed.contains(number) || !sent.insert(number).second)
      return fmt::format("post {} is sent twice, or has not committed", number);
    const Post& post = posts_.at(number);
    if (!real_time()) continue;
    if (post.is_sent == false)
      return fmt::format("post {} is sent, but was made while it was not published", number);
    if (post.is_sent && post.previous != 0 && posts_.at(post.previous).is_sent == true &&
        !sent.contains(post.previous))
      return fmt::format("post {} is sent without post {} before it", number, post.previous);
  }
  if (!real_time()) return {};
  for (const int64_t number : committed) {
    if (posts_.at(number).is_sent == true && !sent.contains(number))
      return fmt::format("post {} was made while it was published, but is not sent", number);
    if (posts_.at(number).is_after_slot)
      return fmt::format("post {} commits after a slot that is younger", number);
  }
  return {};
}

Task<Result<std::string>> SqlPublish::judge(check::SqlClient* client) {
  auto asking = insist(client, "SELECT id FROM posts");
  CO_ASSIGN_OR_RETURN(const check::SqlAnswer rows, co_await asking);
  // A full disk may have ended the slot.
  asking = insist(
      client, "SELECT FROM pg_replication_slots WHERE slot_name = 'news' AND wal_status <> 'lost'");
  CO_ASSIGN_OR_RETURN(const check::SqlAnswer slots, co_await asking);
  if (slots.rows.empty()) co_return std::string();
  // The one value of an Insert message begins at its 14th byte.
  asking = insist(client,
                  "SELECT convert_from(substr(data, 14), 'UTF8') FROM "
                  "pg_logical_slot_peek_binary_changes('news', NULL, NULL, 'proto_version', '1', "
                  "'publication_names', 'news') WHERE get_byte(data, 0) = ascii('I')");
  CO_ASSIGN_OR_RETURN(const check::SqlAnswer stream, co_await asking);
  co_return compare(rows, stream);
}

}  // namespace quorate::sim
