#include "replication/send/command.h"

#include <algorithm>

#include "base/ordered_encoding.h"
#include "pgwire/codec.h"

namespace quorate::replication {
namespace {

constexpr size_t kCommandBytesMax = 1u << 20;
constexpr size_t kCommandNameBytesMax = 63;
constexpr std::string_view kCommandWords[] = {
    "IDENTIFY_SYSTEM",   "CREATE_REPLICATION_SLOT", "DROP_REPLICATION_SLOT",
    "START_REPLICATION", "TIMELINE_HISTORY",        "READ_REPLICATION_SLOT",
    "BASE_BACKUP"};

Status bad_command(std::string message = "syntax error") {
  return invalid_argument(std::move(message), sqlstate::kSyntaxError);
}

// Keywords are in capitals, as in PostgreSQL.
class CommandText {
 public:
  explicit CommandText(std::string_view text) : rest_(text) { skip(0); }

  bool at_end() const { return rest_.empty(); }
  // A word, or one other character.
  std::string_view peek() const {
    return rest_.substr(0, std::max<size_t>(1, rest_.find_first_of(" \t\n\r\f(),;'\"")));
  }
  std::string_view take() {
    const std::string_view word = peek();
    skip(word.size());
    return word;
  }
  bool take(std::string_view word) { return peek() == word && !take().empty(); }

  Result<std::string> name() {
    ASSIGN_OR_RETURN(std::string text, peek() == "\"" ? quoted() : plain());
    size_t size = std::min(text.size(), kCommandNameBytesMax);
    while (size > 0 && (text[size] & 0xC0) == 0x80) --size;
    return text.substr(0, size);
  }

  // (name [value], ...), or nothing.
  Result<PluginOptions> options() {
    PluginOptions out;
    if (!take("(")) return out;
    do {
      auto& [key, value] = out.emplace_back();
      ASSIGN_OR_RETURN(key, name());
      if (peek() == "," || peek() == ")") continue;
      ASSIGN_OR_RETURN(value, peek() == "'" ? quoted() : name());
    } while (take(","));
    if (!take(")")) return bad_command();
    return out;
  }

 private:
  void skip(size_t bytes) {
    rest_.remove_prefix(std::min(rest_.size(), rest_.find_first_not_of(" \t\n\r\f", bytes)));
  }

  Result<std::string> plain() {
    std::string text(take());
    for (char& c : text) {
      const auto byte = static_cast<unsigned char>(c);
      if (byte >= 0x80) continue;
      if (std::isalnum(byte) == 0 && c != '_' && c != '$') return bad_command();
      c = static_cast<char>(std::tolower(byte));
    }
    if (text.empty()) return bad_command();
    return text;
  }

  Result<std::string> quoted() {
    std::string text;
    for (size_t i = 1; i < rest_.size(); text += rest_[i++]) {
      if (rest_[i] != rest_[0]) continue;
      if (++i < rest_.size() && rest_[i] == rest_[0]) continue;
      skip(i);
      return text;
    }
    return bad_command("unterminated quoted string");
  }

  std::string_view rest_;
};

// In parentheses, or the words that clients of PostgreSQL 14 and earlier use.
Result<PluginOptions> slot_options(CommandText& text) {
  if (text.peek() == "(") return text.options();
  for (PluginOptions out;;) {
    if (text.take("EXPORT_SNAPSHOT"))
      out.emplace_back("snapshot", "export");
    else if (text.take("NOEXPORT_SNAPSHOT"))
      out.emplace_back("snapshot", "nothing");
    else if (text.take("USE_SNAPSHOT"))
      out.emplace_back("snapshot", "use");
    else if (text.take("TWO_PHASE"))
      out.emplace_back("two_phase", std::nullopt);
    else
      return out;
  }
}

Status apply_slot_option(const std::string& name, const std::string& value, Command* out) {
  if (name == "two_phase") {
    const bool off = value == "false" || value == "off" || value == "0";
    return off ? Status() : unimplemented("a two-phase replication slot");
  }
  if (name != "snapshot") return bad_command("unrecognized option: " + name);
  if (value == "use")
    out->snapshot = Command::Snapshot::kUse;
  else if (value == "nothing")
    out->snapshot = Command::Snapshot::kNothing;
  else if (value != "export")
    return invalid_argument(
        "unrecognized value for CREATE_REPLICATION_SLOT option \"snapshot\": \"" + value + "\"");
  return Status();
}

Status parse_create_slot(CommandText& text, Command* out) {
  out->kind = Command::Kind::kCreateSlot;
  ASSIGN_OR_RETURN(out->slot, text.name());
  out->temporary = text.take("TEMPORARY");
  if (text.take("PHYSICAL")) return unimplemented("physical replication");
  if (!text.take("LOGICAL")) return bad_command();
  ASSIGN_OR_RETURN(out->plugin, text.name());
  ASSIGN_OR_RETURN(const PluginOptions options, slot_options(text));
  for (const auto& [name, value] : options) {
    if (std::ranges::count(options, name, &PluginOptions::value_type::first) > 1)
      return bad_command("conflicting or redundant options");
    RETURN_IF_ERROR(apply_slot_option(name, value.value_or(""), out));
  }
  return Status();
}

Status parse_start(CommandText& text, Command* out) {
  out->kind = Command::Kind::kStart;
  const bool has_slot = text.take("SLOT");
  if (has_slot) {
    ASSIGN_OR_RETURN(out->slot, text.name());
  }
  if (text.take("PHYSICAL") || parse_lsn(text.peek())) return unimplemented("physical replication");
  if (!has_slot || !text.take("LOGICAL")) return bad_command();
  const std::optional<Lsn> start = parse_lsn(text.take());
  if (!start) return bad_command();
  out->start = *start;
  ASSIGN_OR_RETURN(out->options, text.options());
  return Status();
}

}  // namespace

bool is_replication_command(std::string_view text) {
  return std::ranges::count(kCommandWords, CommandText(text).peek()) > 0;
}

Result<Command> parse_command(std::string_view whole) {
  if (whole.size() > kCommandBytesMax) return resource_exhausted("replication command is too long");
  if (!is_replication_command(whole)) return bad_command();
  CommandText text(whole);
  Command out;
  out.tag = text.take();
  if (out.tag == "CREATE_REPLICATION_SLOT") {
    RETURN_IF_ERROR(parse_create_slot(text, &out));
  } else if (out.tag == "START_REPLICATION") {
    RETURN_IF_ERROR(parse_start(text, &out));
  } else if (out.tag == "DROP_REPLICATION_SLOT") {
    out.kind = Command::Kind::kDropSlot;
    ASSIGN_OR_RETURN(out.slot, text.name());
    out.waits = text.take("WAIT");
  } else if (out.tag != "IDENTIFY_SYSTEM") {
    return unimplemented("physical replication (" + out.tag + ")");
  }
  text.take(";");
  if (!text.at_end()) return bad_command();
  return out;
}

Result<std::optional<StatusUpdate>> parse_reply(BytesView data) {
  if (data.starts_with('h')) return std::optional<StatusUpdate>();
  if (!data.starts_with('r')) return pgwire::violation("unexpected message type in a stream");
  data.remove_prefix(1);
  StatusUpdate update;
  uint64_t time = 0;
  for (uint64_t* field : {&update.written, &update.flushed, &update.replayed, &time}) {
    if (!take_ordered_u64(data, *field) || data.empty())
      return pgwire::violation("insufficient data left in message");
  }
  update.wants_keepalive = data[0] != 0;
  return std::optional(update);
}

}  // namespace quorate::replication
