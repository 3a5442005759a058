#include "values/types/user_type.h"

#include <utility>

#include "absl/container/node_hash_map.h"
#include "base/defect.h"
#include "base/stack.h"
#include "fmt/format.h"
#include "values/types/ranges/ranges.h"
#include "values/types/record.h"

namespace quorate::sql {
namespace {

thread_local const TypeCatalog* scoped_types = nullptr;

Status dropped_type(Oid type) {
  return not_found(fmt::format("type with OID {} does not exist", type),
                   sqlstate::kUndefinedObject);
}

// The type whose row of pg_type is most like that of a user type.
Oid model_type(Oid type) {
  if (is_domain(type)) return stored_as(type);
  if (is_user_range(type)) {
    const RangeType like = range_type_of(type);
    constexpr Oid kInt8Range = 3926, kInt8Multirange = 4536;
    return like.subtype == 0 ? 0 : type == like.range ? kInt8Range : kInt8Multirange;
  }
  return is_user_array(type) ? oid::kInt4Array : is_enum(type) ? oid::kAnyEnum : oid::kRecord;
}

Result<Datum> cast_through_base(const IoContext& io, Type from, Type to, bool is_explicit,
                                const Datum& v) {
  const TypeScope scope(io);
  if (TypeScope::current() == nullptr) return unimplemented("a domain in this place");
  ASSIGN_OR_RETURN(Datum out, cast_value(io, base_type(from), base_type(to), is_explicit, v));
  RETURN_IF_ERROR(check_domain(to.oid, out, io));
  return out;
}

Result<Datum> composite_to_record(const IoContext& io, Type from, Type, bool, const Datum& v) {
  return named_record(from.oid, v, io);
}

Result<Datum> record_to_composite(const IoContext& io, Type, Type to, bool is_explicit,
                                  const Datum& v) {
  const TypeScope scope(io);
  ASSIGN_OR_RETURN(const RowFields fields, composite_fields(to.oid));
  const auto refuse = [&](const std::string& detail) {
    return invalid_argument("cannot cast type record to " + format_type(to),
                            sqlstate::kCannotCoerce)
        .with_detail(detail);
  };
  const std::vector<RecordField> given = open_record(v);
  if (given.size() != fields.size())
    return refuse(given.size() < fields.size() ? "Input has too few columns."
                                               : "Input has too many columns.");
  std::vector<Datum> values(fields.size());
  for (size_t i = 0; i < fields.size(); ++i) {
    if (!can_cast(given[i].type, fields[i].type.oid, CastContext::kExplicit))
      return refuse(fmt::format("Cannot cast type {} to {} in column {}.",
                                format_type(given[i].type), format_type(fields[i].type.oid),
                                i + 1));
    ASSIGN_OR_RETURN(values[i], cast_value(io, Type{given[i].type}, fields[i].type, is_explicit,
                                           given[i].value));
  }
  return make_composite(fields, values);
}

}  // namespace

TypeScope::TypeScope(const TypeCatalog* types) : outer_(std::exchange(scoped_types, types)) {}
TypeScope::~TypeScope() { scoped_types = outer_; }
const TypeCatalog* TypeScope::current() { return scoped_types; }

Oid domain_type_of(Oid number, Oid base) {
  Oid storage = stored_as(base);
  if (is_user_range(storage)) return with_type_number(storage & ~kOwnRangeBit, number);
  if (is_user_type(storage))
    storage = is_user_array(storage) ? oid::kAnyArray : model_type(storage);
  if (is_extension_type(storage)) storage &= 0x1fff;
  CHECK(storage < 1 << 13);
  return kDomainBits | (number % kDomainNumbers) << 14 | storage << 1;
}

const TypeInfo* user_type_info(Oid type) {
  // Without the number that tells types apart, a client cannot name more than some thousands.
  type = type >= kDomainBits ? with_type_number(type, 0) : kUserTypeBits | (type & 3);
  // A function of the OID alone, so it holds for every cluster and catalog version.
  thread_local absl::node_hash_map<Oid, TypeInfo> known;
  if (const auto it = known.find(type); it != known.end()) return &it->second;
  const TypeInfo* model = find_type(model_type(type));
  const TypeInfo* element = is_user_array(type) ? find_type(type - 1) : model;
  if (model == nullptr || element == nullptr) return nullptr;
  TypeInfo t = *model;
  t.oid = type;
  t.name = t.sql_name = "user-defined";
  t.preferred = false;
  t.collation = element->collation;
  t.array = is_user_array(type) ? 0 : type + 1;
  t.element = is_user_array(type) ? type - 1 : 0;
  if (is_domain(type)) {
    t.kind = 'd';
    if (t.category == 'A') t.category = 'U';  // an array only after a cast to its base
  } else if (is_enum(type)) {
    t.kind = 'e';
    t.category = 'E';
    t.io_stem = "enum_";
  } else if (is_composite(type)) {
    t.kind = 'c';
    t.category = 'C';
  } else if (element->align == 'd') {
    t.align = 'd';
  }
  return &known.emplace(type, t).first->second;
}

std::string user_type_name(Oid type) {
  const std::string name = scoped_types != nullptr ? scoped_types->name(type & ~Oid{1}) : "";
  return name.empty() ? "???" : is_user_array(type) ? name + "[]" : name;
}

Type base_type(Type type) {
  if (!is_domain(type.oid)) return type;
  const Type storage{stored_as(type.oid)};
  return scoped_types != nullptr ? scoped_types->base(type.oid).value_or(storage) : storage;
}

Result<EnumLabels> enum_labels(Oid type) {
  if (scoped_types != nullptr)
    if (EnumLabels labels = scoped_types->labels(type)) return labels;
  return dropped_type(type);
}

Result<RowFields> composite_fields(Oid type) {
  check_stack();
  if (scoped_types != nullptr)
    if (auto fields = scoped_types->fields(type)) return std::move(*fields);
  return dropped_type(type);
}

Status check_domain(Oid type, const Datum& v, const IoContext& io) {
  if (!is_domain(type)) return {};
  return io.types != nullptr ? io.types->check(type, v) : unimplemented("a domain in this place");
}

Datum make_composite(const RowFields& fields, std::span<const Datum> values) {
  std::vector<Oid> types;
  for (const RowField& f : fields) types.push_back(f.type.oid);
  return make_record(types, values);
}

Datum named_record(Oid type, const Datum& v, const IoContext& io) {
  if (!is_composite(type)) return v;
  const TypeScope scope(io);
  Result<RowFields> fields = composite_fields(type);
  if (!fields.ok()) throw Refusal(fields.status());
  const std::vector<RecordField> given = open_record(v);
  std::vector<Oid> types;
  std::vector<Datum> values;
  std::vector<std::string> names;
  for (size_t i = 0; i < fields->size(); ++i) {
    types.push_back(i < given.size() ? given[i].type : (*fields)[i].type.oid);
    values.push_back(i < given.size() ? given[i].value : Datum::null());
    names.push_back(std::move((*fields)[i].name));
  }
  return make_record(types, values, names);
}

std::optional<CastPath> find_domain_cast(Oid source, Oid target, CastContext context) {
  std::optional<CastPath> path = find_cast(base_type(source), base_type(target), context);
  if (path && (is_domain(target) || !path->binary())) path->cast.fn = cast_through_base;
  return path;
}

std::optional<CastPath> find_row_cast(Oid source, Oid target) {
  if (source != oid::kRecord && target != oid::kRecord) return std::nullopt;
  return CastPath{CastInfo{0, source, target, 0, CastContext::kImplicit, 'f',
                           source == oid::kRecord ? record_to_composite : composite_to_record}};
}

}  // namespace quorate::sql
