#include "values/types/record.h"

#include "base/defect.h"
#include "base/memory.h"
#include "base/work_meter.h"
#include "values/types/binary_io.h"
#include "values/types/compare.h"
#include "values/types/hash.h"
#include "values/types/scan.h"
#include "values/types/text/collation.h"
#include "values/types/text_io.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {

Datum make_record(std::span<const Oid> types, std::span<const Datum> values,
                  std::span<const std::string> names) {
  CHECK(types.size() == values.size());
  Bytes out, scratch;
  out.reserve(24 * types.size());
  put_varint(types.size(), out);
  for (size_t i = 0; i < types.size(); ++i) {
    put_varint(types[i], out);
    if (values[i].is_null()) {
      out.push_back('\0');
      continue;
    }
    scratch.clear();
    encode_value(types[i], values[i], scratch);
    put_varint(scratch.size() + 1, out);
    append_counted(scratch, &out);
  }
  for (const std::string& name : names) {
    put_varint(name.size(), out);
    out += name;
  }
  return Datum::of_bytes(out);
}

std::vector<RecordField> open_record(const Datum& record) {
  check_stack();  // every walk through nested rows comes here at each level
  BytesView in = record.as_bytes();
  uint64_t count = 0;
  CHECK(take_varint(in, count));
  std::vector<RecordField> fields;
  fields.reserve(std::min<uint64_t>(count, in.size()));
  for (uint64_t i = 0; i < count; ++i) {
    uint64_t type = 0, size = 0;
    count_work(kItemWork);
    CHECK(take_varint(in, type) && take_varint(in, size) && size <= in.size() + 1);
    RecordField f{static_cast<Oid>(type), {}};
    if (size > 0) {
      CHECK(decode_value_fast(type_info(f.type).rep, f.type, in.substr(0, size - 1), &f.value));
      in.remove_prefix(size - 1);
    }
    fields.push_back(std::move(f));
  }
  for (size_t i = 0; i < fields.size() && !in.empty(); ++i) {
    uint64_t size = 0;
    CHECK(take_varint(in, size) && size <= in.size());
    fields[i].name = in.substr(0, size);
    in.remove_prefix(size);
  }
  return fields;
}

void record_output(const Datum& v, const IoContext& io, Bytes& out) {
  const AllocationLimit limit(io.memory_limit);  // quotes double at each level
  out.push_back('(');
  bool first = true;
  Bytes item;
  for (const RecordField& f : open_record(v)) {
    if (!first) out.push_back(',');
    first = false;
    if (f.value.is_null()) continue;
    item.clear();
    output_text(Type{f.type}, f.value, io, item);
    bool quote = item.empty();
    for (size_t i = 0; i < item.size() && !quote; ++i) {
      count_work(kByteWork);
      const char c = item[i];
      quote = c == '"' || c == '\\' || c == '(' || c == ')' || c == ',' || is_blank(c);
    }
    if (!quote) {
      append_counted(item, &out);
      continue;
    }
    out.push_back('"');
    for (char c : item) {
      count_work(kByteWork);
      if (c == '"' || c == '\\') out.push_back(c);
      out.push_back(c);
    }
    out.push_back('"');
  }
  out.push_back(')');
}

Status record_send(const Datum& v, const IoContext& io, Bytes& out) {
  auto put_i32 = [&](int64_t n) {
    for (int shift = 24; shift >= 0; shift -= 8) out.push_back(static_cast<char>(n >> shift));
  };
  std::vector<RecordField> fields = open_record(v);
  put_i32(static_cast<int64_t>(fields.size()));
  Bytes item;
  for (const RecordField& f : fields) {
    put_i32(f.type);
    if (f.value.is_null()) {
      put_i32(-1);
      continue;
    }
    item.clear();
    RETURN_IF_ERROR(send_binary(Type{f.type}, f.value, io, item));
    put_i32(static_cast<int64_t>(item.size()));
    out += item;
  }
  return {};
}

static int compare_fields(const std::vector<RecordField>& x, const std::vector<RecordField>& y,
                          const Collation* order) {
  for (size_t i = 0; i < std::min(x.size(), y.size()); ++i) {
    if (x[i].type != y[i].type) {
      throw Refusal(invalid_argument("cannot compare dissimilar column types " +
                                         format_type(x[i].type) + " and " + format_type(y[i].type) +
                                         " at record column " + std::to_string(i + 1),
                                     sqlstate::kDatatypeMismatch));
    }
    if (x[i].value.is_null() || y[i].value.is_null()) {
      if (x[i].value.is_null() != y[i].value.is_null()) return x[i].value.is_null() ? 1 : -1;
      continue;
    }
    CompareFn fn = compare_fn(x[i].type);
    if (fn == nullptr) refuse_comparison(x[i].type);
    const int c = order == nullptr ? fn(x[i].value, y[i].value)
                                   : compare(x[i].type, order->field(i), x[i].value, y[i].value);
    if (c != 0) return c;
  }
  if (x.size() != y.size()) {
    throw Refusal(invalid_argument("cannot compare record types with different numbers of columns",
                                   sqlstate::kDatatypeMismatch));
  }
  return 0;
}

int record_compare(const Datum& a, const Datum& b, const Collation* order) {
  return compare_fields(open_record(a), open_record(b), order);
}

int composite_compare(const Datum& a, const Datum& b, const Collation* order) {
  std::vector<RecordField> x = open_record(a), y = open_record(b);
  while (x.size() < y.size()) x.push_back({y[x.size()].type, {}});
  while (y.size() < x.size()) y.push_back({x[y.size()].type, {}});
  return compare_fields(x, y, order);
}

uint64_t record_hash(const Datum& v) {
  uint64_t h = 0;
  for (const RecordField& f : open_record(v)) {
    HashFn fn = hash_fn(f.type);
    if (!f.value.is_null() && fn != nullptr) h = hash_combine(h, fn(f.value));
  }
  return h;
}

}  // namespace quorate::sql
