#include "node/page/try_sql.h"

#include "node/page/json.h"
#include "node/session_reactors.h"
#include "pgwire/row_encoder.h"
#include "runtime/sync.h"
#include "sql/parse/passphrase.h"
#include "sql/session/session.h"
#include "sql/session/slices.h"

namespace quorate::node {
namespace {

constexpr auto kSqlPatience = std::chrono::seconds(20);
constexpr size_t kOutputBytesMax = 256 << 10;

// Collects one JSON object for each message that a client would get.
class JsonSink final : public sql::ResultSink {
 public:
  void describe(const sql::ResultShape& shape) override {
    Json names = Json::array();
    for (const sql::PlanColumn& column : shape.columns) names.add(column.name);
    put("columns", names);
  }
  Status add_rows(const sql::ResultShape& shape, const sql::RowBatch& rows, size_t begin,
                  size_t end, const sql::IoContext& io) override {
    for (size_t r = begin; r < end && !truncated(); ++r) {
      Json row = Json::array();
      for (size_t c = 0; c < shape.columns.size(); ++c) {
        const sql::Datum& value = rows.row(r)[c];
        Bytes text;
        if (!value.is_null())
          RETURN_IF_ERROR(pgwire::put_value(text, shape.columns[c].type, 0, value, io));
        if (row.text().size() <= kOutputBytesMax) row.add(text.substr(0, kOutputBytesMax));
      }
      put("row", row);
    }
    return {};
  }
  void complete(std::string_view tag) override {
    last_tag = tag;
    put("text", tag);
  }
  void notice(std::string_view severity, const Status& what) override {
    put("text", std::string(severity) + ": " + what.message());
  }
  void copy_out_data(BytesView data) override { put("text", data.substr(0, kOutputBytesMax)); }
  uint64_t mark() const override { return items_.size(); }
  bool rewind(uint64_t mark) override {
    for (; items_.size() > mark; items_.pop_back()) bytes_ -= items_.back().text().size();
    return true;
  }
  runtime::Task<Status> copy_in_begin(bool, size_t) override {
    co_return unimplemented("COPY FROM STDIN on the page");
  }
  runtime::Task<Result<std::optional<BytesView>>> copy_in_read() override { co_return cancelled(); }
  runtime::Task<Status> flush() override { co_return Status(); }
  bool should_flush() const override { return false; }
  void suspended() override {}
  void empty_query() override {}
  void parameter_status(std::string_view, std::string_view) override {}
  void copy_out_begin(bool, size_t) override {}
  void copy_out_end() override {}
  void copy_in_end() override {}

  bool truncated() const { return bytes_ > kOutputBytesMax; }
  Json output() const {
    Json out = Json::array();
    for (const Json& item : items_) out.add(item);
    return out;
  }
  std::string last_tag;

 private:
  template <class T>
  void put(std::string_view name, const T& value) {
    if (truncated()) return;
    items_.push_back(Json::object().set(name, value));
    bytes_ += items_.back().text().size();
  }

  std::vector<Json> items_;
  size_t bytes_ = 0;
};

struct ReservedPid {
  pgwire::CancelRegistry* pids;
  pgwire::CancelKey key;
  ~ReservedPid() { pids->release(key); }
};

runtime::Task<void> cancel_when_late(runtime::Executor* executor, sql::Session* session) {
  (void)co_await runtime::sleep_for(*executor, kSqlPatience);
  session->cancel(deadline_exceeded("canceling statement after 20 s; use psql for longer ones"));
}

runtime::Task<Status> run_in_session(sql::NodeServices* services, pgwire::CancelRegistry* pids,
                                     std::string_view text, JsonSink* sink) {
  const ReservedPid pid{pids, pids->reserve()};
  sql::SessionOptions options;
  options.user = options.database = "postgres";
  options.settings.emplace_back("application_name", "quorate page");
  options.settings.emplace_back("client_encoding", "UTF8");
  options.backend_pid = static_cast<int32_t>(pid.key.pid);
  options.client_addr = "127.0.0.1";
  // In a secure demo the page's token stands in for the client certificate.
  options.channel.encrypted = true;
  options.channel.client_name = options.user;
  options.ask_password = [](const sql::scram::Verifier*, bool) -> runtime::Task<Result<bool>> {
    co_return false;
  };
  auto opening = sql::Session::open(services, std::move(options));
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<sql::Session> session, co_await opening);
  runtime::Executor* executor = services->client.env().executor;
  runtime::TaskScope timer(*executor);
  timer.spawn(cancel_when_late(executor, session.get()));
  sql::Session* const running = session.get();
  sql::Slices slices(services->client.env(), [running] { return running->running_token(); });
  runtime::Task<Status> query = slices.run(session->run_query(text, sink));
  CO_RETURN_IF_ERROR(co_await query);
  if (session->transaction_status() != 'I') sink->complete("ROLLBACK");
  co_return Status();
}

}  // namespace

runtime::Task<Result<std::string>> try_sql(sql::NodeServices* services,
                                           pgwire::CancelRegistry* pids, pgwire::Sampler* sampler,
                                           std::string text) {
  runtime::Executor& executor = *services->client.env().executor;
  JsonSink sink;
  pgwire::TransactionSample sample;
  sample.begin = executor.now();
  const Status status = co_await run_in_session(services, pids, text, &sink);
  sample.end = executor.now();
  if (!status.ok()) sample.error = std::string(status.sqlstate().view()) + " " + status.message();
  if (status.ok()) finished_counter(services->client.env())->add();
  Json out = Json::object();
  out.set("output", sink.output()).set("truncated", sink.truncated()).set("error", sample.error);
  out.set("detail", status.fields().detail).set("hint", status.fields().hint);
  out.set("begin", sample.begin.since_start.count() / 1000);
  out.set("end", sample.end.since_start.count() / 1000);
  sample.add({sample.begin, sample.end, sql::without_password(text),
              status.ok() ? sink.last_tag : sample.error});
  sampler->finish(std::move(sample));
  co_return out.text();
}

}  // namespace quorate::node
