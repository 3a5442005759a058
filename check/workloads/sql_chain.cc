#include "check/workloads/sql_chain.h"

#include <fmt/format.h>

#include "runtime/sync.h"

namespace quorate::check {

using runtime::Random;
using runtime::Task;

SqlChain::SqlChain(Random random)
    : SqlWorkload(random),
      chains_(1 + random.below(2)),
      indexed_(random.chance(0.5)),
      block_chance_(0.05 * static_cast<double>(random.below(3))),
      look_chance_(0.1 * static_cast<double>(random.below(3))) {}

std::vector<std::string> SqlChain::tables() const {
  std::vector<std::string> texts{
      "CREATE TABLE chains (id int PRIMARY KEY, place int, mark int, former int)",
      fmt::format("INSERT INTO chains SELECT i, 0, 0, 0 FROM generate_series(0, {}) i",
                  chains_.size() - 1)};
  if (indexed_) texts.emplace_back("CREATE INDEX ON chains (mark)");
  return texts;
}

void SqlChain::note(uint64_t id, int64_t place, int64_t mark) {
  Chain& chain = chains_[id];
  const int64_t known_mark = chain.marks.emplace(place, mark).first->second;
  const int64_t known_place = chain.places.emplace(mark, place).first->second;
  if (known_mark != mark)
    find(fmt::format("place {} of chain {} has the marks {} and {}", place, id, known_mark, mark),
         Trail());
  if (known_place != place)
    find(fmt::format("mark {} has the places {} and {} in chain {}", mark, known_place, place, id),
         Trail());
}

Task<void> SqlChain::step(SqlClient* client, Random* random) {
  const uint64_t id = random->below(chains_.size());
  if (random->chance(look_chance_)) return look(client, id);
  return random->chance(0.01) ? watch(client, random, id) : lengthen(client, random, id);
}

// A client that writes soon waits on a node that is cut off. One that only looks is still there to
// hear of that write.
Task<void> SqlChain::watch(SqlClient* client, Random* random, uint64_t id) {
  for (int n = 0; n < 100 && client->connected() && !stopped(); ++n) {
    co_await look_by_error(client, id);
    const auto pause = std::chrono::milliseconds(random->below(40));
    if (!(co_await runtime::sleep_for(*env().executor, pause)).ok()) co_return;
  }
}

Task<void> SqlChain::lengthen(SqlClient* client, Random* random, uint64_t id) {
  const int64_t mark = ++last_mark_;
  std::string text = fmt::format(
      "UPDATE chains SET place = place + 1, mark = {}, former = mark WHERE id = {} "
      "RETURNING place, former",
      mark, id);
  Result<SqlAnswer> answer = SqlAnswer();
  if (random->chance(block_chance_)) {
    Statements script(std::vector<std::string>(1, text));
    std::string begin = "BEGIN";
    const Status done = co_await transact(client, random, &script, std::move(begin));
    answer = done.ok() ? Result<SqlAnswer>(script.answers[0]) : Result<SqlAnswer>(done);
  } else {
    answer = co_await once(client, std::move(text));
  }
  if (!answer.ok()) {
    if (answer.status().code() != StatusCode::kAmbiguous) refused_.insert(mark);
    co_return;
  }
  if (answer->rows.size() != 1) {
    find(fmt::format("a write of chain {} gives {} rows", id, answer->rows.size()), Trail());
    co_return;
  }
  const int64_t place = sql_int(answer->rows[0].at(0));
  note(id, place, mark);
  note(id, place - 1, sql_int(answer->rows[0].at(1)));
}

Task<void> SqlChain::look(SqlClient* client, uint64_t id) {
  std::string text = fmt::format("SELECT place, mark FROM chains WHERE id = {}", id);
  const Result<SqlAnswer> answer = co_await once(client, std::move(text));
  if (!answer.ok()) co_return;
  for (const auto& row : answer->rows) note(id, sql_int(row.at(0)), sql_int(row.at(1)));
}

Task<void> SqlChain::look_by_error(SqlClient* client, uint64_t id) {
  std::string text =
      fmt::format("UPDATE chains SET place = (place || '/' || mark)::int WHERE id = {}", id);
  const Result<SqlAnswer> answer = co_await once(client, std::move(text));
  if (answer.ok()) find(fmt::format("a wrong number is stored in chain {}", id), Trail());
  if (answer.status().sqlstate() != sqlstate::kInvalidTextRepresentation) co_return;
  const std::string& message = answer.status().message();
  const std::string quoted = message.substr(std::min(message.find('"'), message.size()));
  const size_t slash = quoted.find('/');
  if (slash == std::string::npos) {
    find("an error does not give the row's values: " + message, Trail());
    co_return;
  }
  note(id, std::stoll(quoted.substr(1)), std::stoll(quoted.substr(slash + 1)));
}

Task<Result<std::string>> SqlChain::judge(SqlClient* client) {
  std::string text = "SELECT place, mark FROM chains ORDER BY id";
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  if (read->rows.size() != chains_.size())
    co_return fmt::format("{} chains of {}", read->rows.size(), chains_.size());
  for (uint64_t id = 0; id < chains_.size(); ++id) {
    const int64_t end = sql_int(read->rows[id].at(0));
    note(id, end, sql_int(read->rows[id].at(1)));
    if (const int64_t told = chains_[id].marks.rbegin()->first; told > end)
      co_return fmt::format("chain {} ends at place {}, but {} was told", id, end, told);
    for (const int64_t mark : refused_)
      if (chains_[id].places.contains(mark))
        co_return fmt::format("chain {} has mark {}, whose write failed", id, mark);
  }
  co_return violation();
}

}  // namespace quorate::check
