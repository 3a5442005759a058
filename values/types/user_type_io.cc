// Text and binary forms of enums, domains and composite types.
#include <algorithm>

#include "base/defect.h"
#include "base/stack.h"
#include "fmt/format.h"
#include "values/types/array.h"
#include "values/types/binary_io.h"
#include "values/types/record.h"
#include "values/types/scan.h"
#include "values/types/text/client_encoding.h"
#include "values/types/text_io.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

Result<Datum> enum_input(Oid type, std::string_view text) {
  ASSIGN_OR_RETURN(const EnumLabels labels, enum_labels(type));
  for (const EnumLabel& label : *labels)
    if (label.name == text) return Datum::of_bytes(label.key);
  return invalid_argument(
      fmt::format("invalid input value for enum {}: \"{}\"", format_type(type), text),
      sqlstate::kInvalidTextRepresentation);
}

bool put_label(const EnumLabels& labels, BytesView key, Bytes& out) {
  if (labels == nullptr) return false;
  const auto at = std::partition_point(labels->begin(), labels->end(),
                                       [&](const EnumLabel& l) { return l.key < key; });
  if (at == labels->end() || at->key != key) return false;
  out += at->name;
  return true;
}

Status enum_output(Oid type, const Datum& v, Bytes& out) {
  ASSIGN_OR_RETURN(const EnumLabels labels, enum_labels(type));
  if (put_label(labels, v.as_bytes(), out) ||
      put_label(TypeScope::current()->newest_labels(type), v.as_bytes(), out))
    return {};
  return failed_precondition("could not serialize access due to a concurrent schema change",
                             sqlstate::kSerializationFailure);
}

// Reads up to the comma or parenthesis that ends a field. False if there is none.
bool take_field_text(std::string_view& in, std::string* out) {
  for (bool quoted = false; !in.empty(); in.remove_prefix(1)) {
    if (!quoted && (in[0] == ',' || in[0] == ')')) return true;
    if (in[0] == '\\' || (quoted && in.starts_with("\"\""))) {
      in.remove_prefix(1);
      if (in.empty()) break;
      *out += in[0];
    } else if (in[0] == '"') {
      quoted = !quoted;
    } else {
      *out += in[0];
    }
  }
  return false;
}

Result<Datum> composite_input(Oid type, std::string_view text, const IoContext& io) {
  ASSIGN_OR_RETURN(const RowFields fields, composite_fields(type));
  const auto malformed = [&](const char* detail) {
    return invalid_argument(fmt::format("malformed record literal: \"{}\"", text),
                            sqlstate::kInvalidTextRepresentation)
        .with_detail(detail);
  };
  std::string_view in = text;
  const auto take = [&](char c) {
    if (!in.starts_with(c)) return false;
    in.remove_prefix(1);
    return true;
  };
  while (!in.empty() && is_blank(in[0])) in.remove_prefix(1);
  if (!take('(')) return malformed("Missing left parenthesis.");
  std::vector<Datum> values(fields.size());
  for (size_t i = 0; i < fields.size(); ++i) {
    if (i > 0 && !take(',')) return malformed("Too few columns.");
    if (in.starts_with(',') || in.starts_with(')')) {
      RETURN_IF_ERROR(check_domain(fields[i].type.oid, values[i], io));
      continue;
    }
    std::string field;
    if (!take_field_text(in, &field)) return malformed("Unexpected end of input.");
    ASSIGN_OR_RETURN(values[i], input_text(fields[i].type, field, io));
  }
  if (!take(')')) return malformed("Too many columns.");
  if (!std::all_of(in.begin(), in.end(), is_blank))
    return malformed("Junk after right parenthesis.");
  return make_composite(fields, values);
}

Result<Datum> composite_receive(Oid type, BytesView in, const IoContext& io) {
  ASSIGN_OR_RETURN(const RowFields fields, composite_fields(type));
  const auto word = [&]() -> Result<uint32_t> {
    if (in.size() < 4)
      return invalid_argument("insufficient data left in message", sqlstate::kProtocolViolation);
    uint32_t n = 0;
    for (char c : in.substr(0, 4)) n = n << 8 | static_cast<unsigned char>(c);
    in.remove_prefix(4);
    return n;
  };
  ASSIGN_OR_RETURN(const uint32_t count, word());
  if (count != fields.size())
    return invalid_argument(
        fmt::format("wrong number of columns: {}, expected {}", count, fields.size()),
        sqlstate::kDatatypeMismatch);
  std::vector<Datum> values(count);
  for (size_t i = 0; i < count; ++i) {
    const Oid wanted = fields[i].type.oid;
    ASSIGN_OR_RETURN(const Oid given, word());
    // The OIDs of user types differ between servers.
    if (given != wanted && !is_user_type(wanted) && !is_extension_type(wanted))
      return invalid_argument(
          fmt::format(
              "binary data has type {} ({}) instead of expected {} ({}) in record column {}", given,
              format_type(given), wanted, format_type(wanted), i + 1),
          sqlstate::kDatatypeMismatch);
    ASSIGN_OR_RETURN(const uint32_t size, word());
    if (size == UINT32_MAX) {
      RETURN_IF_ERROR(check_domain(wanted, values[i], io));
      continue;
    }
    if (size > in.size())
      return invalid_argument("insufficient data left in message",
                              sqlstate::kInvalidBinaryRepresentation);
    ASSIGN_OR_RETURN(values[i], receive_binary(fields[i].type, in.substr(0, size), io));
    in.remove_prefix(size);
  }
  if (!in.empty())
    return invalid_argument("incorrect binary data format", sqlstate::kInvalidBinaryRepresentation);
  return make_composite(fields, values);
}

// Checks a value of a domain, or the null elements of an array, which no input function has seen.
Result<Datum> with_constraints(Oid type, Result<Datum> v, const IoContext& io) {
  if (!v.ok()) return v;
  RETURN_IF_ERROR(check_domain(type, *v, io));
  if (!is_domain(element_type(type))) return v;
  const Array array = Array::open(*v);
  if (std::ranges::any_of(array.values, &Datum::is_null))
    RETURN_IF_ERROR(check_domain(array.element, Datum::null(), io));
  return v;
}

}  // namespace

Result<Datum> user_type_input(Oid type, std::string_view text, const IoContext& io) {
  check_stack();
  const TypeScope scope(io);
  if (is_enum(type)) return enum_input(type, text);
  if (is_composite(type)) return composite_input(type, text, io);
  return with_constraints(type,
                          is_domain(type) ? input_text(base_type(Type{type}), text, io)
                                          : array_input(type, -1, text, io),
                          io);
}

Result<Datum> user_type_receive(Oid type, BytesView data, const IoContext& io) {
  check_stack();
  const TypeScope scope(io);
  if (is_enum(type)) {
    Bytes buffer;
    ASSIGN_OR_RETURN(const std::string_view label, text_from_client(io, data, &buffer));
    return enum_input(type, label);
  }
  if (is_composite(type)) return composite_receive(type, data, io);
  return with_constraints(type,
                          is_domain(type) ? receive_binary(base_type(Type{type}), data, io)
                                          : array_receive(type, -1, data, io),
                          io);
}

void user_type_output(Oid type, const Datum& v, const IoContext& io, Bytes& out) {
  check_stack();
  const TypeScope scope(io);
  if (is_domain(type)) return output_text(base_type(Type{type}), v, io, out);
  if (is_user_array(type)) return array_output(type, v, io, out);
  if (is_composite(type)) return record_output(named_record(type, v, io), io, out);
  if (Status s = enum_output(type, v, out); !s.ok()) throw Refusal(s);
}

Status user_type_send(Oid type, const Datum& v, const IoContext& io, Bytes& out) {
  check_stack();
  const TypeScope scope(io);
  if (is_domain(type)) return send_binary(base_type(Type{type}), v, io, out);
  if (is_user_array(type)) return array_send(type, v, io, out);
  if (is_composite(type)) return record_send(named_record(type, v, io), io, out);
  Bytes label;
  RETURN_IF_ERROR(enum_output(type, v, label));
  return text_to_client(io, label, out);
}

}  // namespace quorate::sql
