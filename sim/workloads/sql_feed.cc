#include "sim/workloads/sql_feed.h"

#include <fmt/format.h>

#include "replication/lsn.h"
#include "runtime/alarm.h"
#include "runtime/sync.h"

namespace quorate::sim {

using runtime::Random;
using runtime::Task;

namespace {

constexpr runtime::Duration kFeedPatience = std::chrono::seconds(10);
constexpr runtime::Duration kWellWithinSlotLease = std::chrono::seconds(5);
constexpr int kLastVisitsMax = 60;
constexpr const char* kFeedSchemaChanges[] = {
    "TRUNCATE tickets",
    "TRUNCATE tickets; INSERT INTO tickets VALUES (-1, -1, 0)",
    "ALTER TABLE seats ADD COLUMN IF NOT EXISTS note text DEFAULT 'none'",
    "ALTER TABLE seats DROP COLUMN IF EXISTS note",
    "ALTER TABLE seats ALTER amount TYPE numeric",
    "ALTER TABLE seats ALTER amount TYPE int",
    "CREATE INDEX IF NOT EXISTS by_amount ON seats (amount)",
    "DROP INDEX IF EXISTS by_amount"};

Task<Result<pgwire::Answer>> ask_over(pgwire::Client* link, std::string_view text) {
  return link->query(std::string(text), {});
}

// And ends the transaction.
Task<Result<FeedMirror::Tables>> read_fed_tables(pgwire::Client* link) {
  auto asking = ask_over(link,
                         "SELECT id, code, amount, 'seats' FROM seats UNION ALL "
                         "SELECT id, code, amount, 'tickets' FROM tickets; COMMIT");
  CO_ASSIGN_OR_RETURN(const pgwire::Answer answer, co_await asking);
  FeedMirror::Tables tables;
  tables.try_emplace("tickets");
  tables.try_emplace("events");
  for (const auto& row : answer.rows) {
    FeedMirror::Row& kept = tables[row.at(3).value_or("")][check::sql_int(row[0])];
    for (size_t i = 0; i < kept.size(); ++i) kept[i] = check::sql_int(row[i]);
  }
  co_return std::move(tables);
}

}  // namespace

// Some writes, and a load of tickets.
class SqlFeed::Sale final : public Statements {
 public:
  Sale(SqlFeed& feed, std::vector<std::string> texts, int64_t count)
      : Statements(std::move(texts)), feed_(feed), first_(feed.tickets_) {
    for (feed.tickets_ += count; count-- > 0;)
      rows_ += fmt::format("{0}\t{0}\t0\n", first_ + count);
  }
  std::string next(const check::SqlAnswer& answer) override {
    std::string text = Statements::next(answer);
    if (text.starts_with("COPY")) input = rows_;
    if (text.empty()) feed_.slots_before_[first_] = feed_.slots_made_;
    return text;
  }

 private:
  SqlFeed& feed_;
  const int64_t first_;
  std::string rows_;
};

SqlFeed::SqlFeed(Random random)
    : SqlWorkload(random),
      random_(random.fork("subscriber")),
      seats_(4 + random.below(60)),
      schema_chance_(0.01 * static_cast<double>(random.below(4))),
      new_slot_chance_(0.15 * static_cast<double>(random.below(3))) {}

std::vector<std::string> SqlFeed::tables() const {
  return {"CREATE TABLE seats (id int PRIMARY KEY, code int UNIQUE, amount int)",
          "CREATE TABLE tickets (id int PRIMARY KEY, code int, amount int)",
          "CREATE TABLE events (id int PRIMARY KEY, code int, amount int)",
          "CREATE TABLE notes (id int PRIMARY KEY)",
          fmt::format("INSERT INTO seats SELECT i, i, 0 FROM generate_series(1, {}) i", seats_)};
}

std::vector<std::string> SqlFeed::definitions() const {
  return {"CREATE PUBLICATION feed FOR TABLE seats, tickets, events",
          "CREATE PUBLICATION unread FOR TABLE notes", "ALTER TABLE seats REPLICA IDENTITY FULL",
          "ALTER TABLE tickets REPLICA IDENTITY FULL", "ALTER TABLE events REPLICA IDENTITY FULL"};
}

std::vector<std::string> SqlFeed::draw_writes(Random* random) const {
  const uint64_t a = 1 + random->below(seats_ - 1), b = a + 1 + random->below(seats_ - a);
  const std::string update = "UPDATE seats SET ";
  switch (random->below(7)) {
    case 0:
      return {update + fmt::format("code = -code WHERE code IN ({}, {})", a, b),
              update + fmt::format("code = code + {0} + {1} WHERE code IN (-{0}, -{1})", a, b)};
    case 1:
      return {fmt::format("DELETE FROM tickets WHERE id < {} - {}", tickets_, 4 * b)};
    case 2:
      return {"COPY tickets FROM STDIN"};
    case 3:
      return {fmt::format("INSERT INTO tickets VALUES ({0}, {0}, 0)", tickets_)};
    case 4:
      return {fmt::format("UPDATE tickets SET id = -id - 2 WHERE id = {} - {}", tickets_, b)};
    default:
      return {update + fmt::format("amount = amount + {} WHERE id = {}", b, a),
              update + fmt::format("amount = amount - {0} WHERE id = {0}", b)};
  }
}

std::vector<std::string> SqlFeed::draw_transaction(Random* random) {
  std::vector<std::string> texts = draw_writes(random);
  const auto put_first = [&texts](std::string text) {
    texts.insert(texts.begin(), std::move(text));
  };
  if (random->chance(schema_chance_)) {
    texts.insert(texts.begin() + 1,
                 kFeedSchemaChanges[random->below(std::size(kFeedSchemaChanges))]);
  }
  if (random->chance(0.4)) return texts;
  // The keys of its events descend.
  const int64_t story = ++stories_;
  const auto insert = [story](int64_t event) {
    return fmt::format("INSERT INTO events VALUES (-{0}, {0}, 0)",
                       FeedMirror::event_code(story, event));
  };
  put_first(insert(1));
  if (random->chance(0.5)) put_first(fmt::format("INSERT INTO notes VALUES ({})", story));
  if (random->chance(0.3)) texts.insert(texts.end(), {"SAVEPOINT s", insert(0), "ROLLBACK TO s"});
  for (int64_t event = 2; event <= FeedMirror::kEvents; ++event) texts.push_back(insert(event));
  texts.push_back(fmt::format("DELETE FROM events WHERE id BETWEEN -{} AND -{}",
                              FeedMirror::event_code(story, FeedMirror::kEvents),
                              FeedMirror::event_code(story, 1)));
  return texts;
}

Task<void> SqlFeed::step(check::SqlClient* client, Random* random) {
  if (!visiting_ && random->chance(0.1)) {
    visiting_ = true;
    if (random_.chance(new_slot_chance_)) mirror_.reset();
    const Status done = co_await visit(0);
    count(env(), done, "a stream", slots_tried_);
    visiting_ = false;
  } else if (random->chance(schema_chance_)) {
    auto changing = once(client, kFeedSchemaChanges[random->below(std::size(kFeedSchemaChanges))]);
    (void)co_await changing;
  } else {
    std::vector<std::string> texts = draw_transaction(random);
    Sale sale(*this, std::move(texts), 1 + static_cast<int64_t>(random->below(20)));
    Task<Status> selling = transact(client, random, &sale, "BEGIN");
    (void)co_await selling;
  }
}

Task<Status> SqlFeed::dial(Link* link) {
  pgwire::Login as;
  as.parameters.emplace_back("replication", "database");
  as.parameters.emplace_back("wal_sender_timeout", "15s");
  link->silence_max = kFeedPatience;
  const runtime::Alarm alarm(*env().executor, kFeedPatience, unavailable("no connection"));
  auto dialing = link->connect(addresses()[random_.below(addresses().size())], &as, alarm.token());
  co_return co_await dialing;
}

Task<Status> SqlFeed::create_slot(Link* link) {
  ++slots_tried_;
  // A request that arrives late must not drop a newer one.
  auto asking = ask_over(
      link, fmt::format("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots "
                        "WHERE NOT active AND substr(slot_name, 6)::int < {}",
                        slots_tried_));
  CO_RETURN_IF_ERROR(co_await asking);
  asking = ask_over(link, "BEGIN ISOLATION LEVEL REPEATABLE READ");
  CO_RETURN_IF_ERROR(co_await asking);
  asking = ask_over(link, "CREATE_REPLICATION_SLOT " + slot() + " LOGICAL pgoutput USE_SNAPSHOT");
  CO_ASSIGN_OR_RETURN(const pgwire::Answer made, co_await asking);
  ++slots_made_;
  // The snapshot's own reads would close its time.
  auto resting =
      runtime::sleep_for(*env().executor, std::chrono::milliseconds(random_.below(1000)));
  (void)co_await resting;
  CO_ASSIGN_OR_RETURN(FeedMirror::Tables tables, co_await read_fed_tables(link));
  for (const auto& [id, row] : tables["tickets"]) {
    if (slots_before_[id] == slots_made_)
      violated(fmt::format("ticket {} commits after slot {} is made, but below it", id, slot()));
  }
  mirror_.emplace(std::move(tables),
                  replication::parse_lsn(made.rows.at(0).at(1).value_or("")).value_or(0));
  co_return Status();
}

Task<Status> SqlFeed::start(Link* link) {
  const uint64_t from = random_.chance(0.5) ? mirror_->position() : 0;
  return link->begin_copy(fmt::format("START_REPLICATION SLOT {} LOGICAL {} (proto_version '1', "
                                      "publication_names 'feed')",
                                      slot(), replication::lsn_text(from)),
                          {});
}

Task<Status> SqlFeed::stream(Link* link, uint64_t until) {
  const runtime::CancelToken never;
  const runtime::Instant began = env().executor->now();
  const runtime::Duration stay =
      until != 0 ? kFeedPatience : std::chrono::milliseconds(random_.below(4000));
  CO_RETURN_IF_ERROR(co_await start(link));
  mirror_->begin_stream();
  Link rival(env());
  if (until == 0 && random_.chance(0.2)) {
    CO_RETURN_IF_ERROR(co_await dial(&rival));
    (void)co_await start(&rival);
  }
  while (env().executor->now() - began < stay && (until == 0 || mirror_->position() < until)) {
    const Result<std::optional<BytesView>> data = co_await link->read_copy(never);
    if (data.status().sqlstate() == sqlstate::kObjectInUse && real_time() &&
        env().executor->now() - began < kWellWithinSlotLease)
      violated("slot " + slot() + " is taken from its consumer");
    if (!data.ok()) co_return data.status();
    const Status right = mirror_->take(data->value_or(""));
    if (!right.ok()) violated("the stream of slot " + slot() + ": " + right.message());
    CO_RETURN_IF_ERROR(right);
    if (until == 0 && random_.chance(0.01)) break;
    if (!random_.chance(0.02)) continue;
    const uint64_t flushed = random_.chance(0.5) ? mirror_->position() : mirror_->last_message();
    Bytes update = pgwire::pgoutput::status_update(0, flushed, 0, random_.chance(0.5));
    CO_RETURN_IF_ERROR(co_await link->write_copy(std::move(update), never));
  }
  co_return mirror_->position() < until ? unavailable("the stream stalls") : Status();
}

Task<Status> SqlFeed::compare(Link* link) {
  const runtime::CancelToken never;
  if (mirror_->position() != replication::end_lsn(Timestamp(mirror_->position())))
    co_return unavailable("no snapshot lies between two commits of one microsecond");
  CO_RETURN_IF_ERROR(co_await link->end_copy(never));
  auto asking = ask_over(
      link, fmt::format("BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '{:016X}'",
                        mirror_->position()));
  CO_RETURN_IF_ERROR(co_await asking);
  CO_ASSIGN_OR_RETURN(const FeedMirror::Tables tables, co_await read_fed_tables(link));
  if (tables != mirror_->tables())
    violated("the subscriber's tables differ at " + replication::lsn_text(mirror_->position()));
  co_return Status();
}

Task<Status> SqlFeed::visit(uint64_t until) {
  Link link(env());
  CO_RETURN_IF_ERROR(co_await dial(&link));
  if (!mirror_) CO_RETURN_IF_ERROR(co_await create_slot(&link));
  const Status streamed = co_await stream(&link, until);
  // A full disk may cost a slot its history, and a recovery even its row.
  if (streamed.sqlstate() == sqlstate::kObjectNotInPrerequisiteState ||
      streamed.sqlstate() == sqlstate::kUndefinedObject)
    mirror_.reset();
  if (!streamed.ok() || (until == 0 && random_.chance(0.5))) co_return streamed;
  co_return co_await compare(&link);
}

Task<Result<std::string>> SqlFeed::judge(check::SqlClient* client) {
  auto asking = insist(client, "SELECT pg_current_wal_lsn() - '0/0'");
  CO_ASSIGN_OR_RETURN(const check::SqlAnswer end, co_await asking);
  const auto until = static_cast<uint64_t>(check::sql_int(end.rows.at(0).at(0)));
  for (int visits = 1;; ++visits) {
    const Status done = co_await visit(until);
    if (done.ok() || !violation().empty()) co_return violation();
    if (visits == kLastVisitsMax) co_return done;
    auto resting = runtime::sleep_for(*env().executor, std::chrono::milliseconds(200));
    (void)co_await resting;
  }
}

}  // namespace quorate::sim
