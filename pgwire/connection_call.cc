// The FunctionCall message, by which libpq and JDBC use large objects. It calls a built-in function
// by its OID. The call runs as the statement `SELECT function($1, ...)`, so transactions, retries and
// cancellation work as they do for any query.
#include <fmt/format.h>

#include "pgwire/connection.h"
#include "pgwire/row_encoder.h"
#include "values/functions/registry.h"

namespace quorate::pgwire {

using runtime::Task;

namespace {

// Of the statement and its portal, which exist only during the call.
constexpr std::string_view kCallName = "<function call>";

// Keeps the one value of the result. Notices and changed settings go to the client.
class CallResult final : public sql::ResultSink {
 public:
  explicit CallResult(sql::ResultSink* client) : client_(client) {}

  // As a field of a DataRow: its length, and its bytes.
  BytesView value() const {
    constexpr size_t kRowHeaderBytes = 7;
    return BytesView(row_).substr(kRowHeaderBytes);
  }

  Status add_rows(const sql::ResultShape& shape, const sql::RowBatch& rows, size_t begin,
                  size_t end, const sql::IoContext& io) override {
    return put_rows(row_, shape, rows, begin, end, io);
  }
  uint64_t mark() const override { return row_.size(); }
  bool rewind(uint64_t mark) override {
    row_.resize(mark);
    return true;
  }
  void notice(std::string_view severity, const Status& notice) override {
    client_->notice(severity, notice);
  }
  void parameter_status(std::string_view name, std::string_view value) override {
    client_->parameter_status(name, value);
  }

  void describe(const sql::ResultShape&) override {}
  void complete(std::string_view) override {}
  void suspended() override {}
  void empty_query() override {}
  bool should_flush() const override { return false; }
  Task<Status> flush() override { co_return Status(); }
  void copy_out_begin(bool, size_t) override {}
  void copy_out_data(BytesView) override {}
  void copy_out_end() override {}
  Task<Status> copy_in_begin(bool, size_t) override { UNREACHABLE("COPY in a function call"); }
  Task<Result<std::optional<BytesView>>> copy_in_read() override {
    UNREACHABLE("COPY in a function call");
  }
  void copy_in_end() override {}

 private:
  sql::ResultSink* const client_;
  Bytes row_;
};

Result<const sql::FunctionInfo*> called_function(const FunctionCallMessage& call) {
  constexpr sql::Oid kFirstOidOfUsers = 16384;
  if (call.function >= kFirstOidOfUsers)
    return unimplemented("calling a user-defined function with the FunctionCall message");
  const sql::FunctionInfo* f = sql::find_function(call.function);
  if (f == nullptr)
    return not_found(fmt::format("function with OID {} does not exist", call.function),
                     sqlstate::kUndefinedFunction);
  if (f->returns_set())
    return invalid_argument(
        fmt::format("cannot call function \"{}\" via fastpath interface", f->name),
        sqlstate::kFeatureNotSupported);
  if (call.args.size() != f->args.size())
    return violation(
        fmt::format("function call message contains {} arguments but function requires {}",
                    call.args.size(), f->args.size()));
  return f;
}

// The session has failed its transaction if this fails.
Task<Status> run_function_call(sql::Session* session, const sql::FunctionInfo* f,
                               const FunctionCallMessage* call, CallResult* result) {
  std::string text = fmt::format("SELECT pg_catalog.\"{}\"(", f->name);
  std::vector<sql::Oid> types;
  std::vector<sql::BoundParameter> args;
  for (size_t i = 0; i < call->args.size(); ++i) {
    text += fmt::format("{}${}", i > 0 ? ", " : "", i + 1);
    types.push_back(f->args[i]);
    const std::vector<int16_t>& formats = call->formats;
    args.push_back({call->args[i], formats.empty() ? int16_t{0} : formats[i % formats.size()]});
  }
  text += ")";
  Status done = co_await session->parse(kCallName, text, std::move(types), result);
  if (done.ok())
    done = session->bind(kCallName, kCallName, args, std::span(&call->result_format, 1));
  if (done.ok())
    done = co_await session->execute(kCallName, 0, true, result);
  else
    co_await session->fail();
  session->close_portal(kCallName);
  session->close_statement(kCallName);
  co_return done;
}

}  // namespace

Task<Status> Connection::call_function(BytesView body) {
  const Result<FunctionCallMessage> call = decode_function_call(body);
  const Result<const sql::FunctionInfo*> function =
      call.ok() ? called_function(*call) : Result<const sql::FunctionInfo*>(call.status());
  CallResult result(this);
  Status done = function.status();
  if (done.ok())
    done = co_await run_function_call(session_.get(), *function, &*call, &result);
  else
    co_await session_->fail();
  const Status ended = co_await session_->sync(this);
  CO_RETURN_IF_ERROR(done);
  CO_RETURN_IF_ERROR(ended);
  const size_t length_at = begin_message(out_, 'V');
  out_.append(result.value());
  end_message(out_, length_at);
  co_return Status();
}

}  // namespace quorate::pgwire
