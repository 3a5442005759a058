#include "sql/parse/same_tree.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <cstring>
#include <span>
#include <string_view>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

const char* field_at(const ProtobufCMessage* m, unsigned offset) {
  return reinterpret_cast<const char*>(m) + offset;
}

template <class T>
T field_value(const char* place) {
  return *reinterpret_cast<const T*>(place);
}

size_t element_bytes(ProtobufCType type) {
  switch (type) {
    case PROTOBUF_C_TYPE_MESSAGE:
    case PROTOBUF_C_TYPE_STRING:
      return sizeof(void*);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_DOUBLE:
      return sizeof(uint64_t);
    default:
      return sizeof(uint32_t);
  }
}

bool same_element(ProtobufCType type, const char* a, const char* b) {
  if (type == PROTOBUF_C_TYPE_MESSAGE)
    return same_tree(field_value<ProtobufCMessage*>(a), field_value<ProtobufCMessage*>(b));
  if (type != PROTOBUF_C_TYPE_STRING) return std::memcmp(a, b, element_bytes(type)) == 0;
  const char *x = field_value<char*>(a), *y = field_value<char*>(b);
  return std::strcmp(x != nullptr ? x : "", y != nullptr ? y : "") == 0;
}

bool same_field(const ProtobufCFieldDescriptor& f, const ProtobufCMessage* a,
                const ProtobufCMessage* b) {
  const char *x = field_at(a, f.offset), *y = field_at(b, f.offset);
  if ((f.flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
    const auto chosen = field_value<uint32_t>(field_at(a, f.quantifier_offset));
    if (chosen != field_value<uint32_t>(field_at(b, f.quantifier_offset))) return false;
    return chosen != f.id || same_element(f.type, x, y);
  }
  if (f.label != PROTOBUF_C_LABEL_REPEATED)
    return std::string_view(f.name) == "location" || same_element(f.type, x, y);
  const auto count = field_value<size_t>(field_at(a, f.quantifier_offset));
  if (count != field_value<size_t>(field_at(b, f.quantifier_offset))) return false;
  for (size_t i = 0; i < count; ++i) {
    const size_t at = i * element_bytes(f.type);
    if (!same_element(f.type, field_value<char*>(x) + at, field_value<char*>(y) + at)) return false;
  }
  return true;
}

}  // namespace

bool same_tree(const ProtobufCMessage* a, const ProtobufCMessage* b) {
  if (a == b) return true;
  if (a == nullptr || b == nullptr || a->descriptor != b->descriptor) return false;
  count_work(kCallWork + a->descriptor->n_fields);
  for (const auto& f : std::span(a->descriptor->fields, a->descriptor->n_fields))
    if (!same_field(f, a, b)) return false;
  return true;
}

}  // namespace quorate::sql
