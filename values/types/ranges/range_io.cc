// Text and binary forms of ranges and multiranges.
#include <optional>

#include "fmt/format.h"
#include "values/types/binary_io.h"
#include "values/types/ranges/ranges.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// The first byte of a range's binary form.
constexpr unsigned kEmptyRange = 1, kLowerInclusive = 2, kUpperInclusive = 4, kNoLower = 8,
                   kNoUpper = 16;

// Reads up to the first of `ends` that is not quoted or escaped; false if there is none.
bool take_bound(TextReader& in, std::string_view ends, std::optional<std::string>* out) {
  for (bool quoted = false; !in.rest.empty();) {
    if (!quoted && ends.find(in.rest[0]) != ends.npos) return true;
    if (!*out) out->emplace();
    if (in.take('"') && !(quoted && in.rest.starts_with('"'))) {
      quoted = !quoted;
      continue;
    }
    if (in.take('\\') && in.rest.empty()) break;
    (*out)->push_back(in.rest[0]);
    in.rest.remove_prefix(1);
  }
  return false;
}

Status malformed_literal(std::string_view what, std::string_view text, const char* detail) {
  return invalid_argument(fmt::format("malformed {} literal: \"{}\"", what, text),
                          sqlstate::kInvalidTextRepresentation)
      .with_detail(detail);
}

Status parse_range(std::string_view text, const IoContext& io, RangeSet* set) {
  const auto malformed = [&](const char* detail) {
    return malformed_literal("range", text, detail);
  };
  TextReader in{text};
  if (in.take_word("empty"))
    return in.at_end() ? Status() : malformed("Junk after \"empty\" key word.");
  std::optional<std::string> bounds[2];
  const bool lower_inclusive = in.take('[');
  if (!lower_inclusive && !in.take('(')) return malformed("Missing left parenthesis or bracket.");
  if (!take_bound(in, ",)]", &bounds[0])) return malformed("Unexpected end of input.");
  if (!in.take(',')) return malformed("Missing comma after lower bound.");
  if (!take_bound(in, ",)]", &bounds[1])) return malformed("Unexpected end of input.");
  const bool upper_inclusive = in.take(']');
  if (!upper_inclusive && !in.take(')')) return malformed("Too many commas.");
  if (!in.at_end()) return malformed("Junk after right parenthesis or bracket.");
  Datum values[2];
  for (int i = 0; i < 2; ++i) {
    if (!bounds[i]) continue;
    ASSIGN_OR_RETURN(values[i], input_text(Type{set->subtype}, *bounds[i], io));
  }
  return set->add(Cut::lower(values[0], lower_inclusive), Cut::upper(values[1], upper_inclusive));
}

Result<Datum> range_input(Type type, std::string_view text, const IoContext& io) {
  RangeSet set = RangeSet::of_type(type.oid);
  RETURN_IF_ERROR(parse_range(text, io, &set));
  return set.to_datum();
}

Result<Datum> multirange_input(Type type, std::string_view text, const IoContext& io) {
  TextReader in{text};
  const auto malformed = [&](const char* detail) {
    return malformed_literal("multirange", text, in.at_end() ? "Unexpected end of input." : detail);
  };
  RangeSet set = RangeSet::of_type(type.oid);
  if (!in.take_token('{')) return malformed("Missing left brace.");
  if (!in.take_token('}')) {
    do {
      if (in.take_word("empty")) continue;
      const std::string_view from = in.rest;
      std::optional<std::string> skipped;
      if (!(in.take('[') || in.take('(')) || !take_bound(in, ")]", &skipped))
        return malformed("Expected range start.");
      in.rest.remove_prefix(1);
      RETURN_IF_ERROR(parse_range(from.substr(0, from.size() - in.rest.size()), io, &set));
    } while (in.take_token(','));
    if (!in.take('}')) return malformed("Expected comma or end of multirange.");
  }
  if (!in.at_end()) return malformed("Junk after closing right brace.");
  set.normalize();
  return set.to_datum();
}

std::string quoted_bound(std::string text) {
  if (!text.empty() && text.find_first_of("\"\\()[], \t\n\r\v\f") == text.npos) return text;
  std::string out = "\"";
  for (const char c : text) out.append(c == '"' || c == '\\' ? 2 : 1, c);
  return out + '"';
}

void write_spans(const RangeSet& set, const IoContext& io, Bytes& out) {
  const auto bound = [&](const Cut& cut) {
    return cut.finite() ? quoted_bound(to_text(Type{set.subtype}, cut.value, io)) : "";
  };
  for (const RangeSet::Span& s : set.spans) {
    if (&s != set.spans.data()) out.push_back(',');
    out += fmt::format("{}{},{}{}", s.lower.place == Cut::kBefore ? '[' : '(', bound(s.lower),
                       bound(s.upper), s.upper.place == Cut::kAfter ? ']' : ')');
  }
}

void range_output(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  const RangeSet set = RangeSet::open(v);
  if (set.empty()) out += "empty";
  write_spans(set, io, out);
}

void multirange_output(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  out.push_back('{');
  write_spans(RangeSet::open(v), io, out);
  out.push_back('}');
}

Result<Datum> range_receive(Type type, WireReader& in, const IoContext& io) {
  RangeSet set = RangeSet::of_type(type.oid);
  const uint64_t flags = in.number(1);
  if ((flags & kEmptyRange) != 0) return set.to_datum();
  Datum values[2];
  for (int i = 0; i < 2; ++i) {
    if ((flags & (i == 0 ? kNoLower : kNoUpper)) != 0) continue;
    ASSIGN_OR_RETURN(values[i], receive_binary(Type{set.subtype}, in.bytes(in.number(4)), io));
  }
  RETURN_IF_ERROR(set.add(Cut::lower(values[0], (flags & kLowerInclusive) != 0),
                          Cut::upper(values[1], (flags & kUpperInclusive) != 0)));
  return set.to_datum();
}

Result<Datum> multirange_receive(Type type, WireReader& in, const IoContext& io) {
  RangeSet set = RangeSet::of_type(type.oid);
  for (uint64_t left = in.number(4); left > 0; --left) {
    ASSIGN_OR_RETURN(Datum range, receive_whole(kRangeOps, type, in.bytes(in.number(4)), io));
    RETURN_IF_ERROR(set.add_all(range));
  }
  set.normalize();
  return set.to_datum();
}

Status send_span(Oid subtype, const RangeSet::Span& s, const IoContext& io, Bytes& out) {
  out.push_back(static_cast<char>((s.lower.place == Cut::kBefore ? kLowerInclusive : 0) |
                                  (s.upper.place == Cut::kAfter ? kUpperInclusive : 0) |
                                  (s.lower.finite() ? 0 : kNoLower) |
                                  (s.upper.finite() ? 0 : kNoUpper)));
  for (const Cut* cut : {&s.lower, &s.upper}) {
    if (!cut->finite()) continue;
    Bytes value;
    RETURN_IF_ERROR(send_binary(Type{subtype}, cut->value, io, value));
    out += big_endian(value.size(), 4) + value;
  }
  return {};
}

Status range_send(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  const RangeSet set = RangeSet::open(v);
  if (!set.empty()) return send_span(set.subtype, set.spans[0], io, out);
  out.push_back(kEmptyRange);
  return {};
}

Status multirange_send(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  const RangeSet set = RangeSet::open(v);
  out += big_endian(set.spans.size(), 4);
  for (const RangeSet::Span& s : set.spans) {
    Bytes range;
    RETURN_IF_ERROR(send_span(set.subtype, s, io, range));
    out += big_endian(range.size(), 4) + range;
  }
  return {};
}

}  // namespace

const TypeOps kRangeOps = {range_input,   range_output, range_receive, range_send,    true,
                           range_compare, range_hash,   range_to_key,  range_from_key};
const TypeOps kMultirangeOps = {
    multirange_input, multirange_output, multirange_receive, multirange_send, true,
    range_compare,    range_hash,        range_to_key,       range_from_key};

}  // namespace quorate::sql
