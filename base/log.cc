#include "base/log.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <charconv>
#include <optional>

#include "base/log_format.h"

namespace quorate {
namespace {

// Removes the first character. Of one that is not UTF-8, removes one byte and gives nothing.
std::optional<uint32_t> take_character(std::string_view& text) {
  static constexpr uint32_t kLeast[] = {0, 0x80, 0x800, 0x10000};
  uint32_t code = static_cast<uint8_t>(text[0]);
  text.remove_prefix(1);
  if (code < 0x80) return code;
  const size_t more = code >= 0xf0 ? 3 : code >= 0xe0 ? 2 : 1;
  if (code < 0xc0 || code > 0xf4 || text.size() < more) return std::nullopt;
  code &= 0x3fu >> more;
  for (char c : text.substr(0, more)) {
    if ((c & 0xc0) != 0x80) return std::nullopt;
    code = code << 6 | static_cast<uint32_t>(c & 0x3f);
  }
  if (code < kLeast[more] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
    return std::nullopt;
  text.remove_prefix(more);
  return code;
}

// Escapes whatever a terminal or a reader of lines would act on.
std::string on_one_line(std::string_view text, LogFormat format) {
  std::string out;
  while (!text.empty()) {
    const char* begin = text.data();
    const uint32_t c = take_character(text).value_or(0xfffd);
    if (format == LogFormat::kJson && (c == '"' || c == '\\')) out += '\\';
    if (c == '\n' || c == '\t')
      out += c == '\n' ? "\\n" : "\\t";
    else if (c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0x2028 || c == 0x2029 || c == 0xfffd)
      out += fmt::format("\\u{:04x}", c);
    else
      out.append(begin, text.data());
  }
  return out;
}

// The 5 of "r5: text" as a field of its own.
std::string subject_field(std::string_view text, std::string_view prefix, std::string_view field) {
  if (!text.starts_with(prefix)) return {};
  uint64_t id = 0;
  const char* end = text.data() + text.size();
  const char* after = std::from_chars(text.data() + prefix.size(), end, id).ptr;
  return id != 0 && after != end && *after == ':' ? fmt::format("\"{}\":{},", field, id) : "";
}

class StderrSink : public LogSink {
 public:
  StderrSink(LogFormat format, const std::atomic<uint64_t>* node)
      : format_(format),
        node_(node),
        logger_("quorate", std::make_shared<spdlog::sinks::stderr_sink_mt>()) {
    logger_.set_pattern(format == LogFormat::kJson ? R"({"time":"%Y-%m-%dT%H:%M:%S.%fZ",%v})"
                                                   : "%Y-%m-%dT%H:%M:%S.%fZ %v",
                        spdlog::pattern_time_type::utc);
    logger_.set_level(spdlog::level::trace);
    logger_.flush_on(spdlog::level::info);
  }
  void write(LogLevel level, std::string_view tags, std::string_view text) override {
    static constexpr std::string_view kNames[] = {"DEBUG", "INFO", "WARN", "ERROR"};
    const std::string_view name = kNames[static_cast<int>(level)];
    const uint64_t node = node_ != nullptr ? node_->load() : 0;
    if (format_ == LogFormat::kText) {
      logger_.info("{} [{}{}] {}", name,
                   node == 0 ? "" : fmt::format("n{}{}", node, tags.empty() ? "" : ","), tags,
                   on_one_line(text, format_));
      return;
    }
    std::string fields = node == 0 ? "" : fmt::format("\"node\":{},", node);
    if (!tags.empty()) fields += fmt::format("\"tags\":{},", json_log_string(tags));
    fields += subject_field(text, "r", "range") + subject_field(text, "session ", "pid");
    logger_.info(R"("level":"{}",{}"message":{})", name, fields, json_log_string(text));
  }

 private:
  const LogFormat format_;
  const std::atomic<uint64_t>* const node_;
  spdlog::logger logger_;
};

}  // namespace

std::string json_log_string(std::string_view text) {
  return fmt::format("\"{}\"", on_one_line(text, LogFormat::kJson));
}

std::unique_ptr<LogSink> make_stderr_sink(LogFormat format, const std::atomic<uint64_t>* node) {
  return std::make_unique<StderrSink>(format, node);
}

std::unique_ptr<LogSink> make_stderr_sink() { return make_stderr_sink(LogFormat::kText, nullptr); }

}  // namespace quorate
