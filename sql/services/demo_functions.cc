// quorate.kill(), quorate.heal() and the other controls of a demo (docs/demo.md).
#include <cmath>

#include "runtime/sync.h"
#include "sql/services/functions.h"
#include "sql/system/demo_control.h"
#include "values/types/time/interval.h"

namespace quorate::sql {

using runtime::Task;

namespace {

int64_t whole_milliseconds(const Interval& v) {
  const double days = 30.0 * v.months + v.days;
  return std::llround(days * 86'400'000 + static_cast<double>(v.micros) / 1000);
}

Task<void> deliver_demo_answer(Task<Result<std::string>> command,
                               runtime::OneShot<Result<std::string>>* to) {
  Result<std::string> answer = co_await command;
  to->set(std::move(answer));
}

Task<Result<Datum>> run_demo_command(SessionContext* session, std::vector<std::string> words) {
  ++session->statement.irreversible_calls;
  runtime::Executor* executor = session->node.client.env().executor;
  runtime::OneShot<Result<std::string>> answer(*executor);
  runtime::TaskScope scope(*executor);
  scope.spawn(
      deliver_demo_answer(session->node.server->demo()->run(executor, std::move(words)), &answer));
  Task<Status> waiting = answer.wait(session->cancel);
  CO_RETURN_IF_ERROR(co_await waiting);
  CO_ASSIGN_OR_RETURN(const std::string text, answer.take());
  co_return Datum::of_bytes(text);
}

// The function's name and arguments are the words of a command.
Result<Datum> call_demo(SessionContext& session, const FunctionInfo& function, Args args) {
  const std::string name(function.name);
  if (session.node.server->demo() == nullptr) {
    return Status(StatusCode::kUnimplemented, sqlstate::kFeatureNotSupported,
                  name + "() is only available in a demo")
        .with_hint("Start one with \"quorate demo\".");
  }
  std::vector<std::string> words{name.substr(name.find('.') + 1)};
  if (!session.rights().superuser()) return denied("permission denied for function " + words[0]);
  for (size_t i = 0; i < args.size(); ++i) {
    if (function.args[i] == oid::kInt8) {
      words.push_back(std::to_string(args[i].as_int()));
    } else if (function.args[i] == oid::kInterval) {
      words.push_back(std::to_string(whole_milliseconds(Interval::from_datum(args[i]))));
    } else if (words[0] != "cut" || args[i].as_bytes() == "one-way") {
      words.emplace_back(args[i].as_bytes());
    } else {
      return invalid_argument("the third argument of quorate.cut() must be 'one-way'");
    }
  }
  return session.await(run_demo_command(&session, std::move(words)));
}

template <Oid kOid>
Result<Datum> control_demo(SessionServices& services, Args args) {
  return call_demo(services.session, *find_function(kOid), args);
}

constexpr FunctionInfo kDemoFunctions[] = {
    waiting_function<control_demo<13860>>(13860, "quorate.kill", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13861>>(13861, "quorate.start", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13862>>(13862, "quorate.pause", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13863>>(13863, "quorate.resume", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13864>>(13864, "quorate.cut", oid::kText,
                                          {oid::kInt8, oid::kInt8}),
    waiting_function<control_demo<13865>>(13865, "quorate.cut", oid::kText,
                                          {oid::kInt8, oid::kInt8, oid::kText}),
    waiting_function<control_demo<13866>>(13866, "quorate.isolate", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13867>>(13867, "quorate.delay", oid::kText,
                                          {oid::kInt8, oid::kInt8, oid::kInterval}),
    waiting_function<control_demo<13868>>(13868, "quorate.clock", oid::kText,
                                          {oid::kInt8, oid::kInterval}),
    waiting_function<control_demo<13869>>(13869, "quorate.fill", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13870>>(13870, "quorate.unfill", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13871>>(13871, "quorate.heal", oid::kText, {}),
    waiting_function<control_demo<13872>>(13872, "quorate.heal", oid::kText,
                                          {oid::kInt8, oid::kInt8}),
    waiting_function<control_demo<13873>>(13873, "quorate.add", oid::kText, {}),
    waiting_function<control_demo<13874>>(13874, "quorate.drain", oid::kText, {oid::kInt8}),
    waiting_function<control_demo<13875>>(13875, "quorate.status", oid::kText, {}),
    waiting_function<control_demo<13876>>(13876, "quorate.state", oid::kJson, {}),
    waiting_function<control_demo<13877>>(13877, "quorate.add", oid::kText, {oid::kText}),
    waiting_function<control_demo<13878>>(13878, "quorate.lose", oid::kText, {oid::kText}),
};

}  // namespace

std::span<const FunctionInfo> demo_functions() { return kDemoFunctions; }

}  // namespace quorate::sql
