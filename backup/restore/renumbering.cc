#include "backup/restore/renumbering.h"

#include <charconv>

#include "sql/catalog/catalog_store.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/types.h"
#include "values/types/key_encoding.h"
#include "values/types/value_encoding.h"

namespace quorate::backup {

using sql::Oid;

namespace {

// More than types can be nested.
constexpr int kMemberDepthMax = 100;
// No object or type has it in its OID.
constexpr Oid kNoObjectBit = 0x8000'0000;

enum class ValueShape { kPlain, kObject, kArray, kRecord };

ValueShape shape_of(Oid type) {
  type = sql::stored_as(type);
  if (sql::is_row_type(type)) return ValueShape::kRecord;
  if (sql::is_user_type(type))
    return sql::is_user_array(type) ? ValueShape::kArray : ValueShape::kPlain;
  if (sql::find_type(type) == nullptr || !sql::holds_object_ids(type)) return ValueShape::kPlain;
  return sql::element_type(type) != 0 ? ValueShape::kArray : ValueShape::kObject;
}

bool copy_varint(BytesView* in, uint64_t* number, Bytes* out) {
  if (!sql::take_varint(*in, *number)) return false;
  sql::put_varint(*number, *out);
  return true;
}

}  // namespace

NumbersHeld numbers_held(const sql::CatalogSnapshot& catalog, Oid type) {
  NumbersHeld out;
  std::set<Oid> seen;
  for (std::vector<Oid> open{type}; !open.empty();) {
    const Oid next = sql::base_type(catalog, sql::Type{open.back()}).oid;
    open.pop_back();
    if (!sql::is_user_type(next)) {
      out.objects |= shape_of(next) != ValueShape::kPlain;
    } else if (sql::is_user_array(next)) {
      out.types = true;
      open.push_back(sql::element_type(next));
    } else if (const sql::TablePtr row = catalog.table(sql::defining_object(next));
               row != nullptr && seen.insert(next).second) {
      for (const sql::ColumnDescriptor& field : row->columns) {
        if (field.dropped) continue;
        if (sql::is_user_type(field.type.oid)) out.types = out.in_keys = true;
        open.push_back(field.type.oid);
      }
    }
  }
  return out;
}

void Renumbering::set(Oid saved, Oid here) {
  given_.erase(std::exchange(numbers_[saved], here));
  given_.insert(here);
}

Renumbering Renumbering::inverse() const {
  Renumbering out;
  for (const auto& [saved, here] : numbers_) out.set(here, saved);
  out.object_values_ = object_values_;
  return out;
}

Oid Renumbering::operator()(Oid saved) const {
  const auto found = numbers_.find(sql::defining_object(saved));
  if (found == numbers_.end()) return saved;
  if (!sql::is_user_type(saved)) return found->second;
  const Oid type =
      sql::is_user_type(found->first) ? found->second : sql::row_type_of(found->second);
  return type + (sql::is_user_array(saved) ? 1 : 0);
}

Oid Renumbering::object_value(Oid type, Oid saved) const {
  const bool built_in =
      saved < sql::kFirstUserOid && type != sql::oid::kRegnamespace && type != sql::oid::kRegrole;
  if (!object_values_ || built_in) return saved;
  // The number of a dropped object must not become equal to another value.
  const Oid object = sql::defining_object(saved);
  return !has(object) && gives(object) ? saved | kNoObjectBit : (*this)(saved);
}

bool Renumbering::add_member(Oid type, BytesView* in, int depth, Bytes* out) const {
  uint64_t size = 0;
  if (!sql::take_varint(*in, size) || size > in->size() + 1) return false;
  Bytes member;
  if (size > 0) {
    if (!add_value(type, in->substr(0, size - 1), depth + 1, &member)) return false;
    in->remove_prefix(size - 1);
  }
  sql::put_varint(size > 0 ? member.size() + 1 : 0, *out);
  out->append(member);
  return true;
}

bool Renumbering::add_array(BytesView in, int depth, Bytes* out) const {
  uint64_t dimensions = 0, number = 0;
  if (!copy_varint(&in, &dimensions, out) || !sql::take_varint(in, number)) return false;
  const auto element = static_cast<Oid>(number);
  sql::put_varint((*this)(element), *out);
  for (uint64_t i = 0; i < dimensions; ++i)
    if (!copy_varint(&in, &number, out) || !copy_varint(&in, &number, out)) return false;
  for (const bool plain = shape_of(element) == ValueShape::kPlain; !plain && !in.empty();)
    if (!add_member(element, &in, depth, out)) return false;
  out->append(in);
  return true;
}

bool Renumbering::add_record(BytesView in, int depth, Bytes* out) const {
  uint64_t count = 0;
  if (!copy_varint(&in, &count, out)) return false;
  for (uint64_t i = 0, type = 0; i < count; ++i) {
    if (!sql::take_varint(in, type)) return false;
    sql::put_varint((*this)(static_cast<Oid>(type)), *out);
    if (!add_member(static_cast<Oid>(type), &in, depth, out)) return false;
  }
  out->append(in);  // names
  return true;
}

bool Renumbering::add_value(Oid type, BytesView in, int depth, Bytes* out) const {
  if (depth > kMemberDepthMax) return false;
  const ValueShape shape = shape_of(type);
  if (shape == ValueShape::kArray) return add_array(in, depth, out);
  if (shape == ValueShape::kRecord) return add_record(in, depth, out);
  if (uint64_t number = 0; shape == ValueShape::kObject && sql::take_varint(in, number)) {
    const Oid here = object_value(sql::stored_as(type), static_cast<Oid>(sql::unzigzag(number)));
    sql::put_varint(sql::zigzag(here), *out);
  }
  out->append(in);
  return true;
}

Bytes Renumbering::value(Oid type, BytesView stored) const {
  Bytes out;
  if (!add_value(type, stored, 0, &out)) out = stored;
  return out;
}

sql::Datum Renumbering::datum(Oid type, const sql::Datum& saved) const {
  const ValueShape shape = shape_of(type);
  if (saved.is_null() || shape == ValueShape::kPlain) return saved;
  if (shape != ValueShape::kObject) return sql::Datum::of_bytes(value(type, saved.as_bytes()));
  return sql::Datum::of_int(object_value(sql::stored_as(type), static_cast<Oid>(saved.as_int())));
}

Bytes Renumbering::key(Oid type, BytesView stored) const {
  sql::Datum saved;
  if (BytesView in = stored; shape_of(type) == ValueShape::kPlain ||
                             !sql::decode_key(sql::Type{type}, in, false, false, &saved).ok())
    return Bytes(stored);
  Bytes out;
  sql::encode_key(sql::Type{type}, datum(type, saved), false, false, out);
  return out;
}

std::string Renumbering::constant(Oid type, std::string_view stored) const {
  const ValueShape shape = shape_of(type);
  if (shape == ValueShape::kPlain) return std::string(stored);
  if (sql::is_user_type(type)) {
    Bytes bytes;
    return from_hex(stored, bytes) ? to_hex(value(type, bytes)) : std::string(stored);
  }
  // A number or a name, or an array of them.
  const Oid element = shape == ValueShape::kArray ? sql::element_type(type) : type;
  std::string out;
  while (!stored.empty()) {
    const std::string_view word =
        stored.substr(0, std::max<size_t>(stored.find_first_of("{,}"), 1));
    Oid saved = 0;
    const bool is_number = std::from_chars(word.begin(), word.end(), saved).ptr == word.end();
    out += is_number ? std::to_string(object_value(element, saved)) : std::string(word);
    stored.remove_prefix(word.size());
  }
  return out;
}

std::string Renumbering::expression(std::string_view stored) const {
  std::string typed;
  size_t done = 0;
  for (const sql::StoredName& name : sql::scan_stored_names(stored)) {
    typed += stored.substr(done, std::min(name.begin, name.literal) - done);
    if (name.literal != stored.npos)
      typed += fmt::format("'{}'", constant(name.type, name.constant(stored)));
    done = name.begin;
    if (!sql::is_user_type(name.type)) continue;
    typed.append("::").append(sql::stored_type_name((*this)(name.type)));
    done = name.end;
  }
  typed += stored.substr(done);

  std::vector<std::string_view> names = sql::stored_routine_names(typed);
  std::ranges::copy(sql::stored_collation_names(typed), std::back_inserter(names));
  std::ranges::sort(names, {}, &std::string_view::data);
  std::string out;
  const char* rest = typed.c_str();
  for (const std::string_view name : names) {
    out.append(rest, name.begin());
    if (const Oid routine = sql::stored_routine(name); routine != 0)
      out += fmt::format("{}{}", sql::kStoredRoutinePrefix, (*this)(routine));
    else
      out += collation(name);
    rest = name.end();
  }
  return out.append(rest, typed.c_str() + typed.size());
}

std::string Renumbering::collation(std::string_view stored_name) const {
  const Oid own = sql::stored_collation(stored_name);
  if (own == 0) return std::string(stored_name);
  return fmt::format("{}{}", sql::kStoredCollationPrefix, (*this)(own));
}

}  // namespace quorate::backup
