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
  ++irreversible_calls;  // as with those, the statement must not be retried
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
