#include "check/prepared_text.h"

#include <algorithm>

#include "pgwire/codec.h"

namespace quorate::check {
namespace {

constexpr int32_t kInt4Type = 23;
constexpr size_t kInt4Digits = 9;

// A number behind ORDER BY or GROUP BY names a column.
bool takes_parameters(std::string_view text) {
  return (text.starts_with("SELECT") || text.starts_with("INSERT") || text.starts_with("UPDATE") ||
          text.starts_with("DELETE")) &&
         text.find(" BY ") == std::string_view::npos;
}

bool is_int4(std::string_view word) {
  return word.size() <= kInt4Digits &&
         word.find_first_not_of("0123456789") == std::string_view::npos;
}

Bytes framed(char type, BytesView body) {
  Bytes out;
  const size_t length_at = pgwire::begin_message(out, type);
  pgwire::end_message(out.append(body), length_at);
  return out;
}

}  // namespace

PreparedText::PreparedText(std::string_view statement) {
  const bool replaces = takes_parameters(statement);
  for (bool quoted = false; !statement.empty();) {
    const std::string_view word =
        statement.substr(0, std::max<size_t>(1, statement.find_first_of(" (),'")));
    statement.remove_prefix(word.size());
    if (word == "'") quoted = !quoted;
    if (replaces && !quoted && is_int4(word)) {
      values_.emplace_back(word);
      text_.append("$").append(std::to_string(values_.size()));
    } else {
      text_ += word;
    }
  }
}

Bytes PreparedText::prepare(const std::string& name) const {
  Bytes parse = name + '\0' + text_ + '\0';
  pgwire::put_int16(parse, static_cast<int16_t>(values_.size()));
  for (size_t i = 0; i < values_.size(); ++i) pgwire::put_int32(parse, kInt4Type);
  return framed('C', 'S' + name + '\0').append(framed('P', parse));
}

// The portal has no name and no limit of rows. All formats are text.
Bytes PreparedText::execute(const std::string& name) const {
  Bytes bind = '\0' + name + '\0';
  pgwire::put_int16(bind, 0);
  pgwire::put_int16(bind, static_cast<int16_t>(values_.size()));
  for (const std::string& value : values_) {
    pgwire::put_int32(bind, static_cast<int32_t>(value.size()));
    bind += value;
  }
  pgwire::put_int16(bind, 0);
  Bytes out = framed('B', bind);
  out += framed('D', Bytes{'P', '\0'});
  out += framed('E', Bytes(1 + sizeof(int32_t), '\0'));
  pgwire::put_empty(out, 'S');
  return out;
}

}  // namespace quorate::check
