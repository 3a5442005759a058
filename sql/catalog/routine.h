// Functions, procedures and aggregates of users, and their operators and casts, which are other
// ways to call a function. A cast belongs to its database. Frozen: on disk. The letters are pg_proc's.
#pragma once

#include <optional>
#include <set>
#include <span>

#include "sql/catalog/catalog.h"
#include "sql/catalog/object.h"
#include "values/types/cast.h"

namespace quorate::sql {

enum class RoutineKind : char {
  kFunction = 'f',
  kProcedure = 'p',
  kAggregate = 'a',
  kOperator = 'o',
  kCast = 'c',
  kHashClass = 'h'  // an operator class for PARTITION BY HASH. Its one parameter is its type
};
// A function in C is another name for an extension's function. Its body is a LibrarySymbol.
enum class Language : char { kSql = 's', kPlpgsql = 'p', kInternal = 'i', kC = 'c' };
enum class ParameterMode : char {
  kIn = 'i',
  kOut = 'o',
  kInOut = 'b',
  kVariadic = 'v',
  kTable = 't'
};

struct RoutineParameter {
  std::string name;
  Oid type = 0;
  ParameterMode mode = ParameterMode::kIn;
  std::string default_sql;

  bool is_input() const { return mode != ParameterMode::kOut && mode != ParameterMode::kTable; }
  bool is_output() const { return mode != ParameterMode::kIn && mode != ParameterMode::kVariadic; }

  template <class A>
  void serialize(A& a) {
    a(name, type, mode, default_sql);
  }
};

struct AggregateDefinition {
  Oid state_type = 0, transition = 0, final_function = 0, combine = 0;
  std::optional<std::string> initial;
  bool final_extra = false;

  template <class A>
  void serialize(A& a) {
    a(state_type, transition, final_function, combine, initial, final_extra);
  }
};

// Where a body names a column of a table that it writes. Such a table can't be given column aliases.
struct TargetColumnName {
  int32_t location = 0;  // of the name, of a * that stood for it, or of ON CONFLICT's list
  Oid table = 0;
  ColumnId column = 0;
  std::string qualifier;  // the table's name in the statement; empty where none may be written
  std::string name;
  template <class A>
  void serialize(A& a) {
    a(location, table, column, qualifier, name);
  }
};

// What the names in a RETURN or BEGIN ATOMIC body meant when the routine was created. Locations are
// byte offsets into RoutineDescriptor::statements().
struct BoundBody {
  ViewDefinition names;  // as for a view; its `sql` is empty
  std::string routine;   // the name that may qualify parameters
  // These two only serve to show the body.
  std::vector<TargetColumnName> target_columns;
  std::set<int32_t> parameters;  // where one is named
  template <class A>
  void serialize(A& a) {
    a(names, names.grouped_keys, routine, target_columns, parameters);
  }
};

struct RoutineDescriptor : ObjectOf<RoutineDescriptor, ObjectKind::kRoutine> {
  RoutineKind routine_kind = RoutineKind::kFunction;
  Language language = Language::kSql;
  std::vector<RoutineParameter> parameters;
  Oid result = 0;
  bool returns_set = false;
  char volatility = 'v', parallel = 'u';
  bool strict = false, security_definer = false, leakproof = false;
  std::string cost = "100", rows = "1000";
  std::vector<std::pair<std::string, std::string>> settings;  // SET clauses
  // What stands in quotes, behind RETURN, or between BEGIN ATOMIC and END.
  std::string body;
  enum class Form : char { kQuoted = 'q', kReturn = 'r', kAtomic = 'a' } form = Form::kQuoted;
  // Since format 2. For a body in the standard's form without it,
  // see sql/analyze/unbound_body.h.
  std::optional<BoundBody> bound;
  AggregateDefinition aggregate;
  Oid implementation = 0;  // behind an operator, class, cast or C function; 0: WITH INOUT
  CastContext cast_context = CastContext::kExplicit;
  Oid equality = 0;  // a class's operator. Since format 3

  bool is_procedure() const { return routine_kind == RoutineKind::kProcedure; }
  bool is_aggregate() const { return routine_kind == RoutineKind::kAggregate; }
  bool is_operator() const { return routine_kind == RoutineKind::kOperator; }
  bool is_cast() const { return routine_kind == RoutineKind::kCast; }
  bool is_class() const { return routine_kind == RoutineKind::kHashClass; }
  // Of a range or multirange type.
  bool is_constructor() const {
    return routine_kind == RoutineKind::kFunction && language == Language::kInternal;
  }
  // The body of an SQL routine as text that can be parsed.
  std::string statements() const { return (form == Form::kReturn ? "SELECT " : "") + body; }
  std::vector<Oid> input_types() const;
  // Of a function in C: "$libdir/unaccent".
  std::string library() const;
  const char* noun() const {
    return is_procedure()   ? "procedure"
           : is_aggregate() ? "aggregate"
           : is_operator()  ? "operator"
           : is_class()     ? "operator class"
           : is_cast()      ? "cast"
                            : "function";
  }
  std::string description(const std::string& shown) const override;
  // Whether the result is a record of the output parameters.
  bool returns_outputs() const;

  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(routine_kind, language, parameters, result, returns_set, volatility, parallel, strict,
      security_definer, leakproof, cost, rows, settings, body, form, aggregate, implementation,
      cast_context);
    if (format >= 2) a(bound);
    if (format >= 3) a(equality);
  }
};
using RoutinePtr = std::shared_ptr<const RoutineDescriptor>;

inline RoutinePtr find_routine(const CatalogSnapshot& catalog, Oid oid) {
  return object_as<RoutineDescriptor>(catalog.object(oid));
}

std::string cast_name(Oid source, Oid target);
// One of its types is a user type. Null: there is none.
RoutinePtr find_user_cast(const CatalogSnapshot& catalog, Oid source, Oid target);

// Where names are looked up.
struct RoutinePath {
  const CatalogSnapshot& catalog;
  Oid database;
  const std::vector<std::string>& schemas;

  // In the order of the path. `schema` empty: all of the path but the temporary one.
  std::vector<RoutinePtr> find(std::string_view schema, std::string_view name,
                               bool operators = false) const;
  RoutinePtr find_class(std::string_view schema, std::string_view name) const;  // or null
  bool is_visible(const RoutineDescriptor& r) const;
  // Quoted, and qualified where the path does not find it.
  std::string name(const RoutineDescriptor& r) const;
  // "f(integer,text)"
  std::string signature(const RoutineDescriptor& r) const;
  // A stored expression with the names of the routines that it calls.
  std::string shown(std::string_view sql) const;
};

std::string type_list(std::span<const Oid> types, std::string_view separator);

// Stored expressions call a routine by this prefix and its oid, so they follow a rename and don't
// depend on the search path.
inline constexpr std::string_view kStoredRoutinePrefix = "pg_routine_";
// Stands for a new routine in its own body, until it has an OID.
inline constexpr Oid kNewRoutine = UINT32_MAX;
// 0 for other names.
Oid stored_routine(std::string_view name);
// Views into the text.
std::vector<std::string_view> stored_routine_names(std::string_view stored_sql);
std::vector<Oid> routines_called(std::string_view stored_sql);

}  // namespace quorate::sql
