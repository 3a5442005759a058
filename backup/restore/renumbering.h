// The OIDs that a backup's objects have in this cluster, and the same for values and texts that hold some.
#pragma once

#include <map>
#include <set>

#include "sql/catalog/catalog.h"

namespace quorate::backup {

// The OIDs in the values of a type.
struct NumbersHeld {
  bool types = false;    // arrays and records name the types of their members
  bool in_keys = false;  // records do so in their keys too. Keys keep their order
  bool objects = false;  // regclass and the like, at any depth. Keys change their order
};
NumbersHeld numbers_held(const sql::CatalogSnapshot& catalog, sql::Oid type);

// Frozen: on disk.
class Renumbering {
 public:
  // A row type and the array types follow the object that defines them.
  void set(sql::Oid saved, sql::Oid here);
  bool has(sql::Oid saved) const { return numbers_.contains(saved); }
  bool gives(sql::Oid here) const { return given_.contains(here); }
  // Values of regclass and the like then stay as they are.
  void keep_object_values() { object_values_ = false; }
  Renumbering inverse() const;

  // Of an object, a part of one, or a type. One that was not set stays.
  sql::Oid operator()(sql::Oid saved) const;

  // Below, `type` is the backup's. What is not of that type stays as it is.
  bool changes(const NumbersHeld& held) const {
    return held.types || (held.objects && object_values_);
  }
  // As in a row (values/types/value_encoding.h). Different values stay different.
  Bytes value(sql::Oid type, BytesView stored) const;
  sql::Datum datum(sql::Oid type, const sql::Datum& saved) const;
  // Of one column, ascending with nulls last.
  Bytes key(sql::Oid type, BytesView stored) const;
  // As sql/catalog/stored_names.h has them. A constant is without its quotes.
  std::string constant(sql::Oid type, std::string_view stored) const;
  std::string expression(std::string_view stored) const;
  std::string collation(std::string_view stored_name) const;

  template <class A>
  void serialize(A& a) {
    a(numbers_, object_values_);
    if constexpr (A::kDecoding)
      for (const auto& [saved, here] : numbers_) given_.insert(here);
  }

 private:
  sql::Oid object_value(sql::Oid type, sql::Oid saved) const;
  bool add_value(sql::Oid type, BytesView in, int depth, Bytes* out) const;
  bool add_array(BytesView in, int depth, Bytes* out) const;
  bool add_record(BytesView in, int depth, Bytes* out) const;
  bool add_member(sql::Oid type, BytesView* in, int depth, Bytes* out) const;

  std::map<sql::Oid, sql::Oid> numbers_;
  std::set<sql::Oid> given_;
  bool object_values_ = true;
};

}  // namespace quorate::backup
