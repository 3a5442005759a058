#include "sql/context/literals.h"

#include "sql/parse/parse.h"
#include "values/types/cast.h"
#include "values/types/text_io.h"

namespace quorate::sql {

namespace {

Result<Datum> string_value(std::string_view quoted, Type type, const IoContext& io) {
  std::string_view inner = quoted.substr(1, quoted.size() - 2);
  std::string unquoted;
  if (inner.find('\'') != std::string_view::npos) inner = unquoted = unquote_literal(quoted);
  const bool as_it_is = type.oid == oid::kText || type.oid == oid::kVarchar ||
                        type.oid == oid::kBpchar || type.oid == oid::kUnknown;
  // The session has checked the whole text for valid UTF-8.
  return as_it_is ? Result<Datum>(Datum::of_bytes(inner)) : input_text(type, inner, io);
}

}  // namespace

Type literal_type(const Literal& literal) {
  switch (literal.kind) {
    case LiteralClass::kInteger:
      return Type{oid::kInt4, -1};
    case LiteralClass::kBigint:
      return Type{oid::kInt8, -1};
    case LiteralClass::kNumeric:
      return Type{oid::kNumeric, -1};
    case LiteralClass::kString:
      return Type{oid::kUnknown, -1};
  }
  UNREACHABLE("a literal without class");
}

Result<Datum> literal_value(std::string_view sql, const Literal& literal, Type type,
                            const IoContext& io) {
  if (literal.kind == LiteralClass::kInteger || literal.kind == LiteralClass::kBigint)
    return Datum::of_int(literal.integer);
  std::string_view text = sql.substr(literal.offset, literal.size);
  Result<Datum> v = literal.kind == LiteralClass::kString ? string_value(text, type, io)
                                                          : input_text(type, text, io);
  if (v.ok() || v.status().fields().position != 0) return v;
  Status s = v.status();
  return std::move(s).with_position(error_position(sql, static_cast<int32_t>(literal.offset)));
}

}  // namespace quorate::sql
