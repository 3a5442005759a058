// Enums, domains and composite types: what needs a catalog. See user_oid.h for what does not.
//
// In a Datum an enum is the sort key of its label, a domain is a value of its base type, and a
// composite is a record of its fields. A stored record lacks the fields that were added later.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "values/types/cast.h"
#include "values/types/text/collation_id.h"
#include "values/types/type.h"

namespace quorate::sql {

struct EnumLabel {
  Oid oid = 0;
  std::string name;
  Bytes key;             // never changes
  int64_t position = 0;  // pg_enum.enumsortorder times kStep
  static constexpr int64_t kStep = 1024;
  template <class A>
  void serialize(A& a) {
    a(oid, name, key, position);
  }
};
using EnumLabels = std::shared_ptr<const std::vector<EnumLabel>>;  // in order

struct RowField {
  std::string name;
  Type type;
  CollationId collation = {};  // 0: that of its type
};
using RowFields = std::vector<RowField>;

namespace search {
struct Definition;
}

// The user types of one version of the catalog. Never blocks.
class TypeCatalog {
 public:
  virtual ~TypeCatalog() = default;
  // An empty schema means the search path. 0: there is none.
  virtual Oid find(std::string_view schema, std::string_view name) const = 0;
  // One that the search path finds before pg_catalog's of that name. 0: there is none.
  virtual Oid find_before_builtin(std::string_view) const { return 0; }
  // Quoted, and qualified where the search path does not find it. Empty: there is none.
  virtual std::string name(Oid type) const = 0;
  virtual EnumLabels labels(Oid type) const = 0;
  virtual std::optional<RowFields> fields(Oid type) const = 0;
  // The type below all domains.
  virtual std::optional<Type> base(Oid domain) const = 0;
  // As name(), of a collation that CREATE COLLATION has made.
  virtual std::string collation_name(Oid) const { return {}; }
  // One made by CREATE CAST, without its `fn`.
  virtual std::optional<CastInfo> cast(Oid, Oid) const { return std::nullopt; }
  // What a regconfig or regdictionary stands for that is not built in. Null: there is none.
  virtual std::shared_ptr<const search::Definition> search_definition(Oid) const { return nullptr; }
  // A row may hold a label that is newer than the reader's catalog.
  virtual EnumLabels newest_labels(Oid type) const { return labels(type); }
  // The constraints of the domain and of those below it. Only a session can check them.
  virtual Status check(Oid, const Datum&) const { return unimplemented("a domain in this place"); }
};

// Names the catalog that format_type() and the lookups below use on this thread. It must not live
// across a co_await.
class TypeScope {
 public:
  explicit TypeScope(const TypeCatalog* types);
  // Leaves an open scope in force.
  explicit TypeScope(const IoContext& io)
      : TypeScope(current() != nullptr ? current() : io.types) {}
  ~TypeScope();
  TypeScope(const TypeScope&) = delete;
  static const TypeCatalog* current();

 private:
  const TypeCatalog* outer_;
};

// Other types than domains are their own base.
Type base_type(Type type);
inline Oid base_type(Oid type) { return is_domain(type) ? base_type(Type{type}).oid : type; }
// 42704 if the type has been dropped.
Result<EnumLabels> enum_labels(Oid type);
Result<RowFields> composite_fields(Oid type);

Oid domain_type_of(Oid number, Oid base);
const TypeInfo* user_type_info(Oid type);  // see find_type()
std::string user_type_name(Oid type);

// Passes where the type is no domain. `v` may be null.
Status check_domain(Oid type, const Datum& v, const IoContext& io);
Datum make_composite(const RowFields& fields, std::span<const Datum> values);
// A composite as a record with all its fields and their names. Throws a Refusal if the type is gone.
Datum named_record(Oid type, const Datum& v, const IoContext& io);

// What text_io.h, binary_io.h and cast.h do for user types.
Result<Datum> user_type_input(Oid type, std::string_view text, const IoContext& io);
Result<Datum> user_type_receive(Oid type, BytesView data, const IoContext& io);
void user_type_output(Oid type, const Datum& v, const IoContext& io, Bytes& out);
Status user_type_send(Oid type, const Datum& v, const IoContext& io, Bytes& out);
std::optional<CastPath> find_domain_cast(Oid source, Oid target, CastContext context);
std::optional<CastPath> find_row_cast(Oid source, Oid target);

}  // namespace quorate::sql
