#include "sql/testing/client_session.h"

#include <utility>

#include "values/types/text_io.h"

namespace quorate::sql {

class ClientSession::Sink final : public ResultSink {
 public:
  void describe(const ResultShape& shape) override {
    std::string line;
    for (size_t i = 0; i < shape.columns.size(); ++i) {
      line += (i > 0 ? "|" : "") + shape.columns[i].name + ":" +
              std::to_string(shape.columns[i].type.oid);
    }
    add(Kind::kColumns, std::move(line));
  }
  Status add_rows(const ResultShape& shape, const RowBatch& rows, size_t begin, size_t end,
                  const IoContext& io) override {
    for (size_t r = begin; r < end; ++r) {
      std::string line;
      for (size_t c = 0; c < shape.columns.size(); ++c) {
        const Datum& d = rows.row(r)[c];
        line += (c > 0 ? "|" : "") +
                (d.is_null() ? std::string("NULL") : to_text(shape.columns[c].type, d, io));
      }
      add(Kind::kRow, std::move(line));
    }
    return Status();
  }
  void complete(std::string_view tag) override { add(Kind::kTag, std::string(tag)); }
  void suspended() override { add(Kind::kTag, "suspended"); }
  void empty_query() override { add(Kind::kTag, "empty"); }
  void notice(std::string_view severity, const Status& notice) override {
    add(Kind::kNotice, std::string(severity), notice);
  }
  void parameter_status(std::string_view, std::string_view) override {}
  bool should_flush() const override { return false; }
  runtime::Task<Status> flush() override { co_return Status(); }
  uint64_t mark() const override { return messages_.size(); }
  bool rewind(uint64_t mark) override {
    messages_.resize(mark);
    return true;
  }
  void copy_out_begin(bool, size_t) override {}
  void copy_out_data(BytesView data) override { add(Kind::kCopyData, std::string(data)); }
  void copy_out_end() override {}
  runtime::Task<Status> copy_in_begin(bool, size_t) override { co_return Status(); }
  runtime::Task<Result<std::optional<BytesView>>> copy_in_read() override {
    co_return std::optional<BytesView>();
  }
  void copy_in_end() override {}

  void fail(const Status& s) {
    std::string line = "ERROR " + std::string(s.sqlstate().view()) + ": " + s.message();
    if (s.fields().position > 0) line += " at " + std::to_string(s.fields().position);
    add(Kind::kError, std::move(line), s);
  }

  std::string take_text() {
    std::string out;
    for (const Message& m : std::exchange(messages_, {})) {
      out += m.text;
      if (m.kind == Kind::kNotice) out += ": " + m.status.message();
      if (m.kind != Kind::kCopyData) out += "\n";
    }
    return out;
  }

  Answer take_answer() {
    Answer out;
    std::vector<Answer::Notice> notices;
    for (Message& m : std::exchange(messages_, {})) {
      if (m.kind == Kind::kNotice) {
        notices.push_back({m.text, m.status});
        continue;
      }
      if (!out.tag.empty() || m.kind == Kind::kError) out = Answer();
      if (m.kind == Kind::kColumns) out.columns = m.text;
      if (m.kind == Kind::kTag) out.tag = m.text;
      if (m.kind == Kind::kError) out.status = m.status;
      if (m.kind == Kind::kRow) out.rows.push_back(std::move(m.text));
    }
    out.notices = std::move(notices);
    return out;
  }

 private:
  enum class Kind { kColumns, kRow, kTag, kCopyData, kNotice, kError };
  struct Message {
    Kind kind;
    std::string text;  // of a notice: its severity
    Status status;
  };
  void add(Kind kind, std::string text, Status status = Status()) {
    messages_.push_back({kind, std::move(text), std::move(status)});
  }

  std::vector<Message> messages_;
};

SessionNode::SessionNode(size_t share) : SessionNode(share, PlantedBugs()) {}

SessionNode::SessionNode(size_t share, PlantedBugs planted)
    : client(planted),
      catalog(client, NodeId(1)),
      disk(client.executor()),
      services(client, catalog, {.share_max = share, .files = &disk}) {
  services.server = &server;
  Status s = run_task(client.executor(), catalog.start());
  CHECK_MSG(s.ok(), s.to_string());
}

ClientSession::ClientSession(SessionNode& node) : node_(node), sink_(std::make_unique<Sink>()) {
  SessionOptions options;
  options.user = options.database = "postgres";
  auto opened = run_task(node.client.executor(), Session::open(&node.services, std::move(options)));
  CHECK_MSG(opened.ok(), opened.status().to_string());
  session_ = std::move(*opened);
}
ClientSession::~ClientSession() = default;

std::string ClientSession::query(std::string_view sql) {
  Status s = run_task(node_.client.executor(), session_->run_query(sql, sink_.get()));
  if (!s.ok()) sink_->fail(s);
  return sink_->take_text();
}

Answer ClientSession::run(std::string_view sql) {
  return run_task(node_.client.executor(), run_async(std::string(sql)));
}

runtime::Task<Answer> ClientSession::run_async(std::string sql) {
  const std::string_view text = sql;
  Status s = co_await session_->run_query(text, sink_.get());
  if (!s.ok()) sink_->fail(s);
  co_return sink_->take_answer();
}

void ClientSession::move() {
  const std::shared_ptr<MovedSession> moved = session_->depart();
  session_.reset();
  session_ = Session::arrive(&node_.services, {}, *moved);
}

void ClientSession::set_up(std::string_view sql) {
  const Status s = run(sql).status;
  CHECK_MSG(s.ok(), s.to_string());
}

std::string ClientSession::explain(std::string_view sql) {
  const Answer answer = run("EXPLAIN (COSTS OFF) " + std::string(sql));
  if (!answer.status.ok()) return answer.short_text();
  std::string out;
  for (const std::string& line : answer.rows) out += line + "\n";
  return out;
}

std::string ClientSession::prepare(std::string_view name, std::string_view sql) {
  finish(run_task(node_.client.executor(), session_->parse(name, sql, {}, sink_.get())));
  return sink_->take_text();
}

std::string ClientSession::prepared(std::string_view sql, const std::vector<std::string>& params,
                                    std::vector<Oid> types) {
  Status s =
      run_task(node_.client.executor(), session_->parse("", sql, std::move(types), sink_.get()));
  if (s.ok()) return execute("", params);
  finish(s);
  return sink_->take_text();
}

std::string ClientSession::execute(std::string_view name, const std::vector<std::string>& params) {
  txn::LocalExecutor& executor = node_.client.executor();
  std::vector<BoundParameter> bound;
  for (const std::string& p : params) bound.push_back({.bytes = BytesView(p)});
  Status s = session_->bind("", name, bound, {});
  if (s.ok()) {
    auto d = run_task(executor, session_->describe_portal(""));
    s = d.status();
    if (s.ok() && d->has_rows) sink_->describe(d->shape);
  }
  if (s.ok()) {
    // It fails by itself.
    s = run_task(executor, session_->execute("", 0, true, sink_.get()));
    if (!s.ok()) sink_->fail(s);
    s = Status();
  }
  finish(s);
  return sink_->take_text();
}

// An error of the messages before Execute, then Sync.
void ClientSession::finish(const Status& s) {
  txn::LocalExecutor& executor = node_.client.executor();
  if (!s.ok()) {
    sink_->fail(s);
    run_task(executor, session_->fail());
  }
  Status end = run_task(executor, session_->sync(sink_.get()));
  if (!end.ok()) sink_->fail(end);
}

}  // namespace quorate::sql
