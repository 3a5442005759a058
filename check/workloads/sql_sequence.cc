#include "check/workloads/sql_sequence.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

// In steps of the sequence, and more than a block has. So a setval() of unknown outcome that takes
// effect late, which it can only while the row is unchanged, still moves the sequence forward.
constexpr int64_t kSequenceJump = 10'000;

std::string drawing_statement(Random& random) {
  const uint64_t rows = 2 + random.below(5);
  switch (random.below(8)) {
    case 0:
      return fmt::format("SELECT nextval('positions') FROM generate_series(1, {})", rows);
    case 1:  // values are drawn for rows that need none
      return fmt::format(
          "SELECT CASE WHEN i % 3 = 1 THEN nextval('positions') END FROM generate_series(1, {}) i",
          rows);
    case 2:
      return "INSERT INTO events (note) VALUES (1) RETURNING position";
    case 3:
      return "INSERT INTO events (note) VALUES (1), (2), (3) RETURNING position";
    default:
      return "SELECT nextval('positions')";
  }
}

}  // namespace

// Moves the sequence on from its last value, which must stay the last one while it is locked.
class SqlSequence::Move : public SqlWorkload::Script {
 public:
  Move(int64_t increment, bool restarts) : increment_(increment), restarts_(restarts) {}
  void begin() override { sent_ = 0; }
  std::string next(const SqlAnswer& answer) override {
    switch (sent_++) {
      case 0:
        return fmt::format("ALTER SEQUENCE positions INCREMENT {}", increment_);
      case 1:
        return "SELECT last_value FROM positions";
      case 2:
        last = sql_int(answer.rows.at(0).at(0));
        if (restarts_) return fmt::format("ALTER SEQUENCE positions RESTART {}", last + increment_);
        last += kSequenceJump * increment_;
        return fmt::format("SELECT setval('positions', {})", last);
      default:
        return {};
    }
  }
  int64_t last = 0;  // all later values must be greater

 private:
  const int64_t increment_;
  const bool restarts_;
  int sent_ = 0;
};

SqlSequence::SqlSequence(Random random)
    : SqlWorkload(random),
      increment_(random.chance(0.7) ? 1 : 3),
      move_chance_(0.01 * static_cast<double>(random.below(4))) {}

std::vector<std::string> SqlSequence::tables() const {
  return {fmt::format("CREATE SEQUENCE positions INCREMENT {}", increment_),
          "CREATE TABLE events (position bigint PRIMARY KEY DEFAULT nextval('positions'), "
          "note int)"};
}

std::string SqlSequence::note_values(const SqlAnswer& answer, int64_t floor) {
  if (!real_time()) floor = 0;
  for (const auto& row : answer.rows) {
    if (!row.at(0)) continue;
    const int64_t value = sql_int(row.at(0));
    if (!returned_.insert(value).second) return fmt::format("the sequence gives {} twice", value);
    if (value <= floor) return fmt::format("the sequence gives {} after {}", value, floor);
    if (real_time()) floor = value;
    greatest_ = std::max(greatest_, value);
  }
  return {};
}

Task<void> SqlSequence::draw(SqlClient* client, std::string text) {
  const int64_t floor = greatest_;
  const Result<SqlAnswer> answer = co_await once(client, std::move(text));
  std::string wrong;
  if (answer.ok())
    wrong = note_values(*answer, floor);
  else if (answer.status().sqlstate() == sqlstate::kUniqueViolation)
    wrong = "the sequence gives the key of an existing row";
  if (!wrong.empty()) find(std::move(wrong), Trail());
}

Task<void> SqlSequence::read_last_value(SqlClient* client) {
  const int64_t floor = greatest_;
  std::string text = "SELECT last_value FROM positions";
  const Result<SqlAnswer> answer = co_await once(client, std::move(text));
  if (!answer.ok() || !real_time()) co_return;
  const int64_t last = sql_int(answer->rows.at(0).at(0));
  if (last < floor) find(fmt::format("last_value is {} after {}", last, floor), Trail());
}

Task<void> SqlSequence::step(SqlClient* client, Random* random) {
  if (random->chance(move_chance_)) {
    Move move(increment_, random->chance(0.5));
    std::string begin = "BEGIN";
    const Status done = co_await transact(client, random, &move, std::move(begin));
    if (done.ok()) greatest_ = std::max(greatest_, move.last);
  } else if (random->chance(0.05)) {
    co_await read_last_value(client);
  } else {
    std::string text = drawing_statement(*random);
    co_await draw(client, std::move(text));
  }
}

Task<Result<std::string>> SqlSequence::judge(SqlClient* client) {
  std::vector<std::string> texts{"SELECT coalesce(max(position), 0) FROM events",
                                 "SELECT nextval('positions')"};
  const Result<std::vector<SqlAnswer>> read = co_await insist_all(client, std::move(texts));
  if (!read.ok()) co_return read.status();
  co_return note_values((*read)[1], std::max(greatest_, sql_int((*read)[0].rows.at(0).at(0))));
}

}  // namespace quorate::check
