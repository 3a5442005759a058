#include "sql/testing/client_session.h"

#include "values/types/text_io.h"

namespace quorate::sql {

class ClientSession::Sink final : public ResultSink {
 public:
  std::string text;

  void describe(const ResultShape& shape) override {
    for (size_t i = 0; i < shape.columns.size(); ++i) {
      text += (i > 0 ? "|" : "") + shape.columns[i].name + ":" +
              std::to_string(shape.columns[i].type.oid);
    }
    text += "\n";
  }
  Status add_rows(const ResultShape& shape, const RowBatch& rows, size_t begin, size_t end,
                  const IoContext& io) override {
    for (size_t r = begin; r < end; ++r) {
      for (size_t c = 0; c < shape.columns.size(); ++c) {
        const Datum& d = rows.row(r)[c];
        text += (c > 0 ? "|" : "") +
                (d.is_null() ? std::string("NULL") : to_text(shape.columns[c].type, d, io));
      }
      text += "\n";
    }
    return Status();
  }
  void complete(std::string_view tag) override { text.append(tag).append("\n"); }
  void suspended() override { text += "suspended\n"; }
  void empty_query() override { text += "empty\n"; }
  void notice(std::string_view severity, const Status& notice) override {
    text.append(severity).append(": ").append(notice.message()).append("\n");
  }
  void parameter_status(std::string_view, std::string_view) override {}
  bool should_flush() const override { return false; }
  runtime::Task<Status> flush() override { co_return Status(); }
  uint64_t mark() const override { return text.size(); }
  bool rewind(uint64_t mark) override {
    text.resize(mark);
    return true;
  }
  void copy_out_begin(bool, size_t) override {}
  void copy_out_data(BytesView data) override { text += data; }
  void copy_out_end() override {}
  runtime::Task<Status> copy_in_begin(bool, size_t) override { co_return Status(); }
  runtime::Task<Result<std::optional<BytesView>>> copy_in_read() override {
    co_return std::optional<BytesView>();
  }
  void copy_in_end() override {}

  void fail(const Status& s) {
    text += "ERROR " + std::string(s.sqlstate().view()) + ": " + s.message();
    if (s.fields().position > 0) text += " at " + std::to_string(s.fields().position);
    text += "\n";
  }
};

SessionNode::SessionNode() : catalog(client, NodeId(1)), services(client, catalog) {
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
  sink_->text.clear();
  Status s = run_task(node_.client.executor(), session_->run_query(sql, sink_.get()));
  if (!s.ok()) sink_->fail(s);
  return std::move(sink_->text);
}

std::string ClientSession::prepare(std::string_view name, std::string_view sql) {
  sink_->text.clear();
  finish(run_task(node_.client.executor(), session_->parse(name, sql, {}, sink_.get())));
  return std::move(sink_->text);
}

std::string ClientSession::prepared(std::string_view sql, const std::vector<std::string>& params,
                                    std::vector<Oid> types) {
  sink_->text.clear();
  Status s =
      run_task(node_.client.executor(), session_->parse("", sql, std::move(types), sink_.get()));
  if (s.ok()) return execute("", params);
  finish(s);
  return std::move(sink_->text);
}

std::string ClientSession::execute(std::string_view name, const std::vector<std::string>& params) {
  txn::LocalExecutor& executor = node_.client.executor();
  sink_->text.clear();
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
  return std::move(sink_->text);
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
