#include "check/workloads/sql_rooms.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr uint64_t kBookableHours = 40;

// Only the last sub-query can use the index.
constexpr const char* kRoomFaults =
    "SELECT a.id, 'overlaps ' || b.id FROM bookings a JOIN bookings b ON a.room + 0 = b.room + 0 "
    "AND a.id < b.id AND a.since < b.till AND b.since < a.till UNION ALL "
    "SELECT id, 'is not found once' FROM bookings a WHERE 1 <> (SELECT count(*) FROM bookings b "
    "WHERE b.room = a.room AND int4range(b.since, b.till) @> a.till - 1)";

}  // namespace

SqlRooms::SqlRooms(Random random)
    : SqlWorkload(random), rooms_(1 + random.below(3)), deferred_(random.chance(0.3)) {}

std::vector<std::string> SqlRooms::tables() const {
  return {"CREATE TABLE bookings (id int PRIMARY KEY, room int, since int, till int)"};
}

std::vector<std::string> SqlRooms::splits() const {
  return {"ALTER TABLE bookings SPLIT AT VALUES (30), (1000000)"};
}

std::vector<std::string> SqlRooms::definitions() const {
  return {"CREATE EXTENSION IF NOT EXISTS btree_gist",
          fmt::format("ALTER TABLE bookings DROP CONSTRAINT IF EXISTS apart, ADD CONSTRAINT apart "
                      "EXCLUDE USING gist (room WITH =, int4range(since, till) WITH &&){}",
                      deferred_ ? " INITIALLY DEFERRED" : "")};
}

std::string SqlRooms::draw_write(Random& random) {
  const uint64_t room = random.below(rooms_), since = random.below(kBookableHours);
  const uint64_t till = since + 1 + random.below(random.chance(0.7) ? kBookableHours / 2 : 3);
  const std::string there =
      fmt::format("room = {} AND int4range(since, till) && int4range({}, {})", room, since, till);
  if (random.chance(0.35)) return "DELETE FROM bookings WHERE " + there;
  if (random.chance(0.1)) return "UPDATE bookings SET till = till + 2 WHERE " + there;
  if (random.chance(0.1))
    return fmt::format("UPDATE bookings SET room = (room + 1) % {} WHERE {}", rooms_, there);
  const bool skips = !deferred_ && random.chance(0.6);
  return fmt::format("INSERT INTO bookings VALUES ({}, {}, {}, {}){}", next_id_++, room, since,
                     till, skips ? " ON CONFLICT DO NOTHING" : "");
}

static std::string booking_fault(const SqlAnswer& faults) {
  if (faults.rows.empty()) return {};
  return fmt::format("booking {} {}", sql_int(faults.rows[0].at(0)),
                     faults.rows[0].at(1).value_or(""));
}

Task<void> SqlRooms::step(SqlClient* client, Random* random) {
  if (random->chance(0.01)) {
    std::string text = "REINDEX TABLE CONCURRENTLY bookings", input;
    (void)co_await once(client, std::move(text), std::move(input));
    co_return;
  }
  const bool looks = random->chance(0.3);
  std::vector<std::string> texts(1, looks ? kRoomFaults : draw_write(*random));
  if (!looks && random->chance(0.2)) {
    texts.emplace_back("SAVEPOINT s");
    texts.push_back(draw_write(*random));
    texts.emplace_back(random->chance(0.5) ? "ROLLBACK TO s" : "RELEASE s");
  }
  constexpr const char* kLevels[] = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"};
  std::string begin = fmt::format("BEGIN ISOLATION LEVEL {}", kLevels[random->below(3)]);
  Statements script(texts);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok() || !looks) co_return;
  if (const std::string fault = booking_fault(script.answers[0]); !fault.empty())
    find(fault, script.trail);
}

Task<Result<std::string>> SqlRooms::judge(SqlClient* client) {
  std::string text = kRoomFaults;
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  co_return booking_fault(*read);
}

}  // namespace quorate::check
