// quorate.kill(), quorate.heal() and the other controls of a demo (docs/demo.md).
#include <algorithm>
#include <cmath>

#include "runtime/sync.h"
#include "sql/session/session_impl.h"
#include "sql/system/demo_control.h"
#include "values/functions/demo_functions.h"
#include "values/types/interval.h"

namespace quorate::sql {
namespace {

constexpr size_t kDemoSelectBytesMax = 1024;

// Whether the text is `SELECT quorate.f(...) [, ...]` of controls alone. It has no other
// parentheses, comments or statements, so it reads no table.
bool is_demo_select(std::string_view text) {
  if (text.size() > kDemoSelectBytesMax || text.find("--") != text.npos) return false;
  std::string packed;
  for (const char c : text) {
    if (c != ' ' && c != '\t' && c != '\n' && c != '\r')
      packed += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  std::string_view rest = packed;
  for (std::string_view before = "select"; rest.starts_with(before); before = ",") {
    rest.remove_prefix(before.size());
    const size_t open = rest.find('(');
    if (open == rest.npos || !is_demo_function(rest.substr(0, open))) return false;
    const size_t close = rest.find_first_of("();/", open + 1);
    if (close == rest.npos || rest[close] != ')') return false;
    rest.remove_prefix(close + 1);
    if (rest.empty() || rest == ";") return true;
  }
  return false;
}

int64_t whole_milliseconds(const Interval& v) {
  const double days = 30.0 * v.months + v.days;
  return std::llround(days * 86'400'000 + static_cast<double>(v.micros) / 1000);
}

runtime::Task<void> deliver_demo_answer(runtime::Task<Result<std::string>> command,
                                        runtime::OneShot<Result<std::string>>* to) {
  Result<std::string> answer = co_await command;
  to->set(std::move(answer));
}

}  // namespace

// A node without a quorum has no schema lease, yet must take the statement that heals it. No other
// statement inherits the catalog that this one gets.
void SessionImpl::choose_demo_catalog(std::string_view text) {
  if (catalog_unleased_) drop_catalog();
  if (catalog_ != nullptr || in_block() || writer_ != nullptr || !is_demo_select(text)) return;
  catalog_ = node_.catalog.last_known();
  catalog_unleased_ = true;
}

Result<Datum> SessionWorld::demo_function(std::string_view name, std::span<const Datum> args) {
  if (node_.demo == nullptr) {
    return Status(StatusCode::kUnimplemented, sqlstate::kFeatureNotSupported,
                  std::string(name) + "() is only available in a demo")
        .with_hint("Start one with \"quorate demo\".");
  }
  const std::string word(name.substr(name.find('.') + 1));
  if (!rights().superuser()) return denied("permission denied for function " + word);
  std::vector<Datum> integers(args.begin(), args.end());
  if (word == "delay" || word == "clock")
    integers.back() = Datum::of_int(whole_milliseconds(Interval::from_datum(args.back())));
  if (word == "cut" && args.size() == 3) {
    if (args[2].as_bytes() != "one-way")
      return invalid_argument("the third argument of quorate.cut() must be 'one-way'");
    integers[2] = Datum::of_int(0);
  }
  return awaited_.call(name, integers);
}

runtime::Task<Result<Datum>> SessionWorld::demo_call(AwaitedCalls::Call call) {
  std::vector<std::string> words;
  words.emplace_back(call.function.substr(call.function.find('.') + 1));
  for (const int64_t number : call.args) words.push_back(std::to_string(number));
  if (words[0] == "cut" && call.args.size() == 3) words.back() = "one-way";
  session_locks_changed = true;  // as with those, the statement must not be retried
  runtime::Executor* executor = node_.client.env().executor;
  runtime::OneShot<Result<std::string>> answer(*executor);
  runtime::TaskScope scope(*executor);
  scope.spawn(deliver_demo_answer(node_.demo->run(executor, std::move(words)), &answer));
  runtime::Task<Status> waiting = answer.wait(cancel);
  CO_RETURN_IF_ERROR(co_await waiting);
  CO_ASSIGN_OR_RETURN(const std::string text, answer.take());
  co_return Datum::of_bytes(text);
}

}  // namespace quorate::sql
