#include "values/extensions/hstore/forms.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/extensions/hstore/pairs.h"
#include "values/types/binary_io.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::hstore {
namespace {

constexpr size_t kLengthBytes = 4;
constexpr uint32_t kNullLength = UINT32_MAX;

class PairParser {
 public:
  explicit PairParser(std::string_view text) : text_(text) { words_.reserve(text.size()); }

  Result<Datum> parse() {
    std::vector<Pair> pairs;
    while (has_more()) {
      ASSIGN_OR_RETURN(pairs.emplace_back(), pair());
      if (has_more() && !take(',')) return unexpected();
    }
    return make(std::move(pairs));
  }

 private:
  Result<Pair> pair() {
    if (text_[at_] == '=') return unexpected();
    ASSIGN_OR_RETURN(const BytesView key, word('='));
    if (!has_more() || !take('=') || !take('>') || !has_more()) return unexpected();
    const bool quoted = text_[at_] == '"';
    ASSIGN_OR_RETURN(const BytesView value, word(','));
    if (!quoted && equals_ignoring_case(value, "null")) return Pair{key, std::nullopt};
    return Pair{key, value};
  }

  // Without quotes it has at least one character, and ends before a blank or `delimiter`.
  Result<BytesView> word(char delimiter) {
    const size_t begin = words_.size();
    const bool quoted = take('"');
    const auto ends = [&] {
      if (quoted) return take('"');
      return words_.size() > begin && (at_end() || at_blank() || text_[at_] == delimiter);
    };
    while (!ends()) {
      count_work(kByteWork);
      take('\\');
      if (at_end()) return unexpected();
      words_.push_back(text_[at_++]);
    }
    return BytesView(words_).substr(begin);
  }

  // After blanks.
  bool has_more() {
    for (; !at_end() && at_blank(); ++at_) count_work(kByteWork);
    return !at_end();
  }

  bool take(char c) {
    if (at_end() || text_[at_] != c) return false;
    ++at_;
    return true;
  }

  bool at_end() const { return at_ == text_.size(); }
  bool at_blank() const { return is_blank(text_[at_]) && text_[at_] != '\v'; }

  Status unexpected() const {
    if (at_end()) return invalid_argument("Unexpected end of string", sqlstate::kSyntaxError);
    return invalid_argument(fmt::format("Syntax error near \"{}\" at position {}",
                                        text_.substr(at_, next_character(text_, at_) - at_), at_),
                            sqlstate::kSyntaxError);
  }

  std::string_view text_;
  size_t at_ = 0;
  Bytes words_;  // never grows beyond the text, so views of it stay valid
};

void put_quoted(BytesView word, Bytes& out) {
  out += '"';
  for (const char c : word) {
    count_work(kByteWork);
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  out += '"';
}

Result<Datum> receive_word(WireReader& in, const IoContext& io) {
  count_work(kItemWork);
  const uint64_t length = in.number(kLengthBytes);
  if (length > INT32_MAX) return Datum::null();
  return receive_binary(Type{oid::kText}, in.bytes(length), io);
}

Status send_word(std::optional<BytesView> word, const IoContext& io, Bytes& out) {
  Bytes sent;
  if (word) RETURN_IF_ERROR(send_binary(Type{oid::kText}, Datum::view(*word), io, sent));
  out.append(big_endian(word ? sent.size() : kNullLength, kLengthBytes)).append(sent);
  return {};
}

}  // namespace

Result<Datum> read_text(Type, std::string_view text, const IoContext&) {
  return PairParser(text).parse();
}

void write_text(Oid, const Datum& v, const IoContext&, Bytes& out) {
  const Pairs pairs(v);
  for (size_t i = 0; i < pairs.size(); ++i) {
    const Pair pair = pairs[i];
    if (i > 0) out += ", ";
    put_quoted(pair.key, out);
    out += pair.value ? "=>" : "=>NULL";
    if (pair.value) put_quoted(*pair.value, out);
  }
}

Result<Datum> read_binary(Type, WireReader& in, const IoContext& io) {
  std::vector<Datum> words;
  for (uint64_t left = 2 * in.number(kLengthBytes); left > 0; --left) {
    ASSIGN_OR_RETURN(words.emplace_back(), receive_word(in, io));
    if (in.overrun) return Datum::null();
  }
  return of_alternating(words);
}

Status write_binary(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  const Pairs pairs(v);
  out += big_endian(pairs.size(), kLengthBytes);
  for (const Pair& pair : pairs.all()) {
    RETURN_IF_ERROR(send_word(pair.key, io, out));
    RETURN_IF_ERROR(send_word(pair.value, io, out));
  }
  return {};
}

}  // namespace quorate::sql::hstore
