#include "check/sql_client.h"

#include "check/prepared_text.h"
#include "runtime/alarm.h"
#include "runtime/sync.h"

namespace quorate::check {

using runtime::Duration;
using runtime::Task;

namespace {

constexpr int32_t kCancelRequest = 80877102;
constexpr Duration kCancelPatience = std::chrono::seconds(5);
constexpr size_t kInputBytes = 100;  // of a message; lines lie across their ends

runtime::Alarm client_alarm(runtime::Env& env, Duration patience) {
  return {*env.executor, patience, unavailable("client timed out")};
}

// With its SQLSTATE and detail in the message.
Status reported_error(const runtime::Env* env, const Status& told) {
  // The session has ended, and nothing has happened.
  const bool planted = told.message().ends_with("unreachable: a fault point");
  const StatusCode code = planted ? StatusCode::kUnavailable : told.code();
  std::string message = std::string(told.sqlstate().view()) + " " + told.message();
  if (!told.fields().detail.empty()) message += " (" + told.fields().detail + ")";
  // No seed may go on after a defect that it has found.
  if (env->faults != nullptr) CHECK_MSG(code != StatusCode::kInternal, message);
  return Status(code, told.sqlstate(), message);
}

Bytes copy_messages(std::string_view input, bool breaks_off) {
  Bytes out;
  for (size_t at = 0; at < input.size(); at += kInputBytes)
    pgwire::put_copy_data(out, input.substr(at, kInputBytes));
  const size_t length_at = pgwire::begin_message(out, breaks_off ? 'f' : 'c');
  if (breaks_off) out.push_back('\0');
  pgwire::end_message(out, length_at);
  return out;
}

}  // namespace

SqlClient::SqlClient(runtime::Env& env, SqlLogin login)
    : env_(env), login_(std::move(login)), client_(env), cancels_(*env.executor) {
  client_.on_error = std::bind_front(reported_error, &env);
  client_.notifications = &notifications_;
}

void SqlClient::close() {
  client_.close();
  notifications_.clear();
  prepared_.clear();
}

Task<Status> SqlClient::connect(std::string address, Duration patience) {
  close();
  address_ = address;
  const runtime::Alarm alarm = client_alarm(env_, patience);
  Status done = co_await client_.connect(address, &login_, alarm.token());
  if (!done.ok()) close();
  if (done.sqlstate() == sqlstate::kInvalidPassword && login_.password.empty())
    co_return failed_precondition(done.message() + ": set PGPASSWORD");
  co_return done;
}

void SqlClient::cancel_after(Duration delay) {
  if (connected()) cancels_.spawn(send_cancel(address_, client_.key(), delay));
}

Task<void> SqlClient::send_cancel(std::string address, pgwire::CancelKey key, Duration delay) {
  Status slept = co_await runtime::sleep_for(*env_.executor, delay);
  if (!slept.ok()) co_return;
  const runtime::Alarm alarm = client_alarm(env_, kCancelPatience);
  Result<std::unique_ptr<runtime::Stream>> stream =
      co_await env_.network->connect_stream(std::move(address), alarm.token());
  if (!stream.ok()) co_return;
  Bytes request;
  for (const int32_t word :
       {0, kCancelRequest, static_cast<int32_t>(key.pid), static_cast<int32_t>(key.secret)})
    pgwire::put_int32(request, word);
  pgwire::end_message(request, 0);
  Status sent = co_await (*stream)->write(request, alarm.token());
  if (!sent.ok()) co_return;
  // The server closes the connection when it has done so.
  Bytes nothing;
  (void)co_await (*stream)->read(nothing, 1, alarm.token());
}

Task<Result<SqlAnswer>> SqlClient::execute(std::string text, runtime::CancelToken token) {
  const PreparedText statement(text);
  const auto known = prepared_.find(statement.text());
  const bool is_new = known == prepared_.end();
  const std::string name = is_new ? std::to_string(prepared_.size()) : known->second;
  Bytes messages = is_new ? statement.prepare(name) : Bytes();
  messages += statement.execute(name);
  Result<SqlAnswer> answer = co_await client_.exchange(std::move(messages), token);
  if (answer.ok()) prepared_.emplace(statement.text(), name);
  co_return answer;
}

Task<Result<SqlAnswer>> SqlClient::query(std::string text, Duration patience, std::string input,
                                         bool breaks_off) {
  if (!connected()) co_return unavailable("not connected");
  client_.copy_input = copy_messages(input, breaks_off);
  const runtime::Alarm alarm = client_alarm(env_, patience);
  const bool prepares = prepares_ && input.empty() && text.find(';') == std::string::npos;
  Task<Result<SqlAnswer>> asking = prepares ? execute(std::move(text), alarm.token())
                                            : client_.query(std::move(text), alarm.token());
  Result<SqlAnswer> answer = co_await asking;
  // What the server says about a statement leaves the connection as it is.
  if (!answer.ok() && answer.status().code() == StatusCode::kUnavailable) close();
  co_return answer;
}

}  // namespace quorate::check
