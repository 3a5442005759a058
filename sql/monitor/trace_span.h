// W3C trace context in, OpenTelemetry spans out.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::sql {

struct SessionRow;
struct SlowStatementRow;

// "00-TRACE_ID-PARENT_ID-FLAGS"
class TraceParent {
 public:
  static std::optional<TraceParent> parse(std::string_view text);
  // From /*traceparent='...'*/ before or after a statement, as sqlcommenter writes it.
  static std::optional<TraceParent> in_comment(std::string_view sql);

  std::string_view trace_id() const { return {text_.data() + 3, 32}; }
  std::string_view parent_id() const { return {text_.data() + 36, 16}; }
  bool sampled() const;

 private:
  std::array<char, 55> text_{};
};

// An ExportTraceServiceRequest of one span in OTLP's JSON encoding, on one line.
std::string otlp_span(const TraceParent& parent, uint64_t span_id, std::string_view name,
                      const SlowStatementRow& statement, const SessionRow& session);

}  // namespace quorate::sql
