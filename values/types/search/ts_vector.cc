#include "values/types/search/ts_vector.h"

#include <algorithm>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/hash.h"
#include "values/types/scan.h"
#include "values/types/search/syntax.h"
#include "values/types/text/client_encoding.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace search {
namespace {

// Sorted and distinct. Of two weights for one position the higher stays.
void normalize_positions(std::vector<Position>& all) {
  if (all.size() < 2) return;
  std::ranges::stable_sort(all, CountedLess(), &Position::at);
  size_t kept = 1;
  for (const Position p : std::span(all).subspan(1)) {
    if (Position& last = all[kept - 1]; last.at == p.at) {
      last.weight = std::max(last.weight, p.weight);
      continue;
    }
    all[kept++] = p;
    if (kept == kPositionsMax || p.at == kLastPosition) break;
  }
  all.resize(kept);
}

// PostgreSQL limits and orders vectors by the room that they take there.
size_t room_with(size_t room, std::string_view text, size_t positions) {
  room += text.size();
  return positions == 0 ? room : room + room % 2 + 2 + 2 * positions;
}

Lexeme take_binary_lexeme(WireReader& in) {
  count_work(kItemWork);
  const std::string_view text = take_terminated(in);
  return {text, in.bytes(2 * in.number(2))};
}

Result<Position> take_position(SearchText& in) {
  constexpr std::string_view kDigits = "0123456789";
  if (!in.at_one_of(kDigits)) return in.error();
  Position p;
  while (in.at_one_of(kDigits))
    p.at = std::min(p.at * 10 + in.take_character()[0] - '0', kLastPosition);
  if (p.at == 0) return in.error("wrong position info");
  while (!in.rest.empty() && !in.at_space() && !in.at_one_of(",")) {
    const char c = in.take_character()[0];
    if (is_digit(c)) continue;
    const int weight = weight_of_letter(c == '*' ? 'A' : c);
    if (weight < 0 || p.weight != 0) return in.error();
    p.weight = weight;
  }
  return p;
}

Result<Datum> vector_input(Type, std::string_view text, const IoContext&) {
  SearchText in(oid::kTsvector, text);
  VectorBuilder out;
  while (in.skip_spaces() && !out.is_overfull()) {
    ASSIGN_OR_RETURN(const std::string lexeme, in.take_lexeme());
    std::vector<Position>& positions = out[lexeme];
    for (char separator = ':'; in.take(separator); separator = ',') {
      ASSIGN_OR_RETURN(const Position p, take_position(in));
      positions.push_back(p);
    }
  }
  return out.finish();
}

void vector_output(Oid, const Datum& v, const IoContext&, Bytes& out) {
  const size_t start = out.size();
  for (const Lexeme& lexeme : lexemes_of(v)) {
    if (out.size() > start) out += ' ';
    put_quoted_lexeme(lexeme.text, out);
    char separator = ':';
    for (const Position p : lexeme.positions()) {
      out += std::exchange(separator, ',');
      out += std::to_string(p.at);
      if (p.weight != 0) out += kWeightLetters[p.weight];
    }
  }
}

Status vector_send(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  const std::vector<Lexeme> lexemes = lexemes_of(v);
  out += big_endian(lexemes.size(), 4);
  for (const Lexeme& lexeme : lexemes) {
    RETURN_IF_ERROR(text_to_client(io, lexeme.text, out));
    out.append(1, '\0').append(big_endian(lexeme.count(), 2)).append(lexeme.packed);
  }
  return {};
}

Result<Datum> vector_receive(Type, WireReader& in, const IoContext& io) {
  VectorBuilder out;
  Bytes buffer;
  for (uint64_t n = in.number(4); n > 0 && !out.is_overfull(); --n) {
    const Lexeme lexeme = take_binary_lexeme(in);
    if (lexeme.text.empty()) return invalid_binary("invalid tsvector: empty lexeme");
    ASSIGN_OR_RETURN(const std::string_view text, text_from_client(io, lexeme.text, &buffer));
    if (lexeme.count() > kPositionsMax)
      return invalid_binary("unexpected number of tsvector positions");
    std::vector<Position>& positions = out[text];
    int last = 0;
    for (const Position p : lexeme.positions()) {
      if (p.at <= std::exchange(last, p.at))
        return invalid_binary("position information is misordered");
      positions.push_back(p);
    }
  }
  return out.finish();
}

// By room, by the number of lexemes, and then by each: with positions before without, its text,
// and in descending order the number of its positions, and each with its weight.
Bytes vector_to_key(const Datum& v) {
  const std::vector<Lexeme> all = lexemes_of(v);
  size_t room = 0;
  for (const Lexeme& l : all) room = room_with(room, l.text, l.count());
  Bytes key = big_endian(room + 4 * all.size(), 4) + big_endian(all.size(), 4);
  for (const Lexeme& l : all) {
    key.append(1, l.count() > 0 ? '\1' : '\2').append(l.text).append(1, '\0');
    key += big_endian(~l.count(), 2);
    for (const Position p : l.positions()) key += big_endian(~(p.at << 2 | p.weight), 2);
  }
  return key;
}

bool vector_from_key(Oid, BytesView key, Datum* out) {
  WireReader in{key};
  in.bytes(8);
  VectorBuilder builder;
  while (!in.rest.empty() && !in.overrun) {
    in.bytes(1);
    std::vector<Position>& positions = builder[take_terminated(in)];
    for (size_t n = in.number(2) ^ 0xffff; n > 0 && !in.overrun; --n) {
      const auto bits = static_cast<int>(in.number(2) ^ 0xffff);
      positions.push_back({bits >> 2, bits & 3});
    }
  }
  const Result<Datum> v = builder.finish();
  if (v.ok()) *out = *v;
  return v.ok() && vector_to_key(*v) == key;
}

int vector_compare(const Datum& a, const Datum& b) {
  return a.as_bytes() == b.as_bytes() ? 0 : vector_to_key(a).compare(vector_to_key(b));
}

uint64_t vector_hash(const Datum& v) { return hash_bytes(v.as_bytes()); }

}  // namespace

int weight_of_letter(char letter) {
  const char c = to_lower(letter);
  return c >= 'a' && c <= 'd' ? 'd' - c : -1;
}

std::vector<Position> Lexeme::positions() const {
  count_work(kItemWork * (count() + 1));
  std::vector<Position> all(count());
  for (size_t i = 0; i < all.size(); ++i) all[i] = position(i);
  return all;
}

std::vector<Lexeme> lexemes_of(const Datum& vector) {
  WireReader in{vector.as_bytes()};
  const size_t count = in.number(4);
  std::vector<Lexeme> all(std::min(count, in.rest.size()));
  for (Lexeme& lexeme : all) lexeme = take_binary_lexeme(in);
  return all;
}

Lexemes find_lexemes(Lexemes all, std::string_view text, bool prefix) {
  count_work(kCallWork);
  const auto found = std::ranges::equal_range(all, text, {}, [&](const Lexeme& l) {
    return prefix ? l.text.substr(0, text.size()) : l.text;
  });
  return {found.begin(), found.end()};
}

std::vector<Position>& VectorBuilder::operator[](std::string_view text) {
  count_work(kCallWork);
  auto at = lexemes_.lower_bound(text);
  if (at == lexemes_.end() || at->first != text) {
    at = lexemes_.emplace_hint(at, text, std::vector<Position>());
    text_bytes_ += text.size();
  }
  return at->second;
}

Result<Datum> VectorBuilder::finish() {
  Bytes out = big_endian(lexemes_.size(), 4);
  size_t room = 0;
  for (auto& [text, positions] : lexemes_) {
    count_work(kCallWork);
    if (text.size() > kLexemeBytesMax)
      return resource_exhausted(
          fmt::format("word is too long ({} bytes, max {} bytes)", text.size(), kLexemeBytesMax));
    normalize_positions(positions);
    room = room_with(room, text, positions.size());
    out.append(text).append(1, '\0').append(big_endian(positions.size(), 2));
    for (const Position p : positions) out += big_endian(p.weight << 14 | p.at, 2);
  }
  if (room > kValueBytesMax)
    return resource_exhausted(fmt::format(
        "string is too long for tsvector ({} bytes, max {} bytes)", room, kValueBytesMax));
  return Datum::of_bytes(out);
}

}  // namespace search

const TypeOps kTsvectorOps = {.input = search::vector_input,
                              .output = search::vector_output,
                              .receive = search::vector_receive,
                              .send = search::vector_send,
                              .compare = search::vector_compare,
                              .hash = search::vector_hash,
                              .to_key = search::vector_to_key,
                              .from_key = search::vector_from_key};

}  // namespace quorate::sql
