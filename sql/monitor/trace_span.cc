#include "sql/monitor/trace_span.h"

#include <fmt/format.h>

#include "base/log_format.h"
#include "sql/parse/statement_shape.h"
#include "sql/system/activity.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kTraceDigits = "0123456789abcdef";

std::string span_attribute(std::string_view key, std::string_view value) {
  return fmt::format(R"({{"key":"{}","value":{{"stringValue":{}}}}})", key, json_log_string(value));
}
std::string span_attribute(std::string_view key, uint64_t value) {
  return fmt::format(R"({{"key":"{}","value":{{"intValue":"{}"}}}})", key, value);
}

}  // namespace

std::optional<TraceParent> TraceParent::parse(std::string_view text) {
  TraceParent out;
  const size_t size = out.text_.size();
  if (text.size() < size || text.starts_with("ff")) return std::nullopt;
  // Later versions may add fields.
  if (text.size() > size && (text.starts_with("00") || text[size] != '-')) return std::nullopt;
  for (size_t i = 0; i < size; ++i) {
    const bool dash = i == 2 || i == 35 || i == 52;
    if (dash ? text[i] != '-' : kTraceDigits.find(text[i]) == text.npos) return std::nullopt;
    out.text_[i] = text[i];
  }
  for (std::string_view id : {out.trace_id(), out.parent_id()})
    if (id.find_first_not_of('0') == id.npos) return std::nullopt;
  return out;
}

std::optional<TraceParent> TraceParent::in_comment(std::string_view sql) {
  constexpr std::string_view kKey = "traceparent='";
  if (!has_outer_comment(sql) || sql.find(kKey) == sql.npos) return std::nullopt;
  const std::string_view body = without_outer_comments(sql);
  const auto begin = static_cast<size_t>(body.data() - sql.data());
  for (std::string_view comment : {sql.substr(begin + body.size()), sql.substr(0, begin)}) {
    const size_t at = comment.find(kKey);
    if (at == comment.npos) continue;
    comment.remove_prefix(at + kKey.size());
    return parse(comment.substr(0, comment.find('\'')));
  }
  return std::nullopt;
}

bool TraceParent::sampled() const { return kTraceDigits.find(text_.back()) % 2 == 1; }

std::string otlp_span(const TraceParent& parent, uint64_t span_id, std::string_view name,
                      const SlowStatementRow& statement, const SessionRow& session) {
  constexpr int kServerKind = 2, kUnsetStatus = 0, kErrorStatus = 2;
  const std::string attributes[] = {
      span_attribute("db.system.name", "quorate"),
      span_attribute("db.namespace", session.database),
      span_attribute("db.query.text", statement.query),
      span_attribute("db.response.status_code", statement.sqlstate),
      span_attribute("quorate.pid", static_cast<uint64_t>(session.pid)),
      span_attribute("quorate.rows", statement.rows),
      span_attribute("quorate.retries", statement.retries),
      span_attribute("quorate.round_trips", statement.round_trips)};
  const auto began = static_cast<uint64_t>(statement.began + kEpochMicros);
  const std::string span =
      fmt::format(R"({{"traceId":"{}","spanId":"{:016x}","parentSpanId":"{}","name":{},"kind":{},)"
                  R"("startTimeUnixNano":"{}000","endTimeUnixNano":"{}000","attributes":[{}],)"
                  R"("status":{{"code":{}}}}})",
                  parent.trace_id(), span_id, parent.parent_id(), json_log_string(name),
                  kServerKind, began, began + statement.micros, fmt::join(attributes, ","),
                  statement.sqlstate == "00000" ? kUnsetStatus : kErrorStatus);
  return fmt::format(R"({{"resourceSpans":[{{"resource":{{"attributes":[{},{}]}},)"
                     R"("scopeSpans":[{{"scope":{{"name":"quorate"}},"spans":[{}]}}]}}]}})",
                     span_attribute("service.name", "quorate"),
                     span_attribute("service.instance.id", std::to_string(statement.node_id)),
                     span);
}

}  // namespace quorate::sql
