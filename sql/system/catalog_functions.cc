#include "sql/system/catalog_functions.h"

#include "sql/catalog/gin.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "sql/system/access/access.h"
#include "sql/system/comments.h"
#include "sql/system/names.h"
#include "sql/system/partitions.h"
#include "sql/system/routines.h"
#include "sql/system/rows.h"
#include "sql/system/views.h"
#include "values/functions/quote.h"
#include "values/functions/registry.h"
#include "values/types/btree_classes.h"
#include "values/types/collation.h"

namespace quorate::sql {
namespace system {
namespace {

using Args = std::span<const Datum>;
using Call = Result<Datum> (*)(const CatalogReader&, Args);

Oid oid_of(const Datum& v) { return static_cast<Oid>(v.as_int()); }
bool pretty(Args a, size_t at) { return a.size() > at && a[at].as_bool(); }

// --- what is the same for every object ---

Result<Datum> always_null(const CatalogReader&, Args) { return null(); }
Result<Datum> always_false(const CatalogReader&, Args) { return flag(false); }
Result<Datum> no_location(const CatalogReader&, Args) { return text(""); }

// --- visibility ---

Result<Datum> table_is_visible(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  return relation ? flag(r.view().visible(*relation)) : null();
}
// Built-in types, functions and operators all stand in pg_catalog, which every search path holds.
Result<Datum> type_is_visible(const CatalogReader& r, Args a) {
  if (const Oid type = oid_of(a[0]) & ~Oid{1}; is_user_type(type)) {
    const TypeName name = name_of_type(r.view().catalog(), type);
    return name.schema == 0 ? null() : flag(format_type(type) == quoted_identifier(name.name));
  }
  return find_type(oid_of(a[0])) != nullptr ? flag(true) : null();
}
Result<Datum> function_is_visible(const CatalogReader&, Args a) {
  const std::optional<ProcedureRef> f = find_procedure(oid_of(a[0]));
  return f ? flag(!f->name.starts_with("quorate.") && !f->name.starts_with("information_schema."))
           : null();
}
Result<Datum> operator_is_visible(const CatalogReader&, Args a) {
  return find_operator(oid_of(a[0])) != nullptr ? flag(true) : null();
}
Result<Datum> opclass_is_visible(const CatalogReader&, Args a) {
  if (find_gin_class(oid_of(a[0])) != nullptr) return flag(true);
  for (const BtreeClass& c : btree_classes())
    if (c.oid == oid_of(a[0])) return flag(true);
  return null();
}
Result<Datum> opfamily_is_visible(const CatalogReader&, Args a) {
  for (const GinClass& c : gin_classes())
    if (c.family == oid_of(a[0])) return flag(true);
  for (const BtreeClass& c : btree_classes())
    if (c.family == oid_of(a[0])) return flag(true);
  return null();
}
Result<Datum> collation_is_visible(const CatalogReader&, Args a) {
  return find_collation(oid_of(a[0])) != nullptr ? flag(true) : null();
}

Result<Datum> my_temporary_schema(const CatalogReader& r, Args) {
  const std::optional<SchemaName> schema = r.view().schema(kTemporaryAlias);
  return num(schema ? schema->oid : 0);
}

Result<Datum> other_temporary_schema(const CatalogReader& r, Args a) {
  return flag(r.view().is_other_temporary(oid_of(a[0])));
}

// --- definitions ---

Result<Datum> view_definition_of(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(const Oid view, a[0].holds_int() ? Result<Oid>(oid_of(a[0]))
                                                    : r.resolve(oid::kRegclass, a[0].as_bytes()));
  const std::optional<Relation> relation = r.view().relation(view);
  return relation ? view_definition(r.view(), *relation) : null();
}

Result<Datum> constraint_definition(const CatalogReader& r, Args a) {
  const Oid oid = oid_of(a[0]);
  const Style style = pretty(a, 1) ? Style::kPretty : Style::kPlain;
  if (const TablePtr t = r.view().table_of_part(oid)) {
    for (const CheckDescriptor& c : t->checks)
      if (c.oid == oid) return text(check_definition(c, style));
    for (const TriggerDescriptor& g : t->triggers)
      if (g.constraint && g.oid == oid)
        return text(fmt::format("TRIGGER{}{}", g.deferrable ? " DEFERRABLE" : "",
                                g.initially_deferred ? " INITIALLY DEFERRED" : ""));
    for (const ForeignKeyDescriptor& k : t->foreign_keys)
      if (k.oid == oid) return text(foreign_key_definition(r.view(), *t, k));
    for (const IndexDescriptor& i : t->indexes)
      if (i.constraint && i.oid == oid) return text(key_definition(*t, i));
  }
  for (const TypePtr& t : enums_and_domains(r.view().catalog(), r.view().database()))
    for (const CheckDescriptor& c : t->checks)
      if (c.oid == oid) return text(check_definition(c, style));
  return null();
}

Result<Datum> index_definition_of(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation || relation->index == nullptr) return null();
  const int64_t column = a.size() > 1 ? a[1].as_int() : 0;
  const Style style = pretty(a, 2) ? Style::kPretty : Style::kPlain;
  const size_t columns = relation->index->columns.size() + relation->index->included.size();
  if (column < 0 || column > static_cast<int64_t>(columns)) return text("");
  if (column > 0)
    return text(index_column_definition(*relation->table, *relation->index,
                                        static_cast<size_t>(column), style));
  std::optional<Relation> table = r.view().relation(relation->table->oid);
  return text(index_definition(
      *relation->table, *relation->index,
      pretty(a, 2) ? r.view().display_name(*table) : r.view().qualified_name(*table), style));
}

Result<Datum> expression(const CatalogReader& r, Args a) {
  if (a[0].as_bytes().starts_with("FOR VALUES ")) return a[0];  // relpartbound
  const std::string shown = r.view().shown_expression(a[0].as_bytes());
  return text(pretty(a, 2) ? pretty_expression(shown) : shown);
}

Result<Datum> function_arguments(const CatalogReader&, Args a) {
  std::optional<ProcedureRef> f = find_procedure(oid_of(a[0]));
  if (!f) return null();
  return text(argument_list(*f, ", "));
}
Result<Datum> function_result(const CatalogReader&, Args a) {
  std::optional<ProcedureRef> f = find_procedure(oid_of(a[0]));
  if (!f) return null();
  return text((f->returns_set ? "SETOF " : "") + format_type(f->result));
}

Result<Datum> user_by_id(const CatalogReader& r, Args a) {
  const Oid oid = oid_of(a[0]);
  if (const RolePtr role = find_role(r.view().catalog(), oid)) return text(role->name);
  return text("unknown (OID=" + std::to_string(oid) + ")");
}

Result<Datum> serial_sequence(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(Oid oid, r.resolve(oid::kRegclass, a[0].as_bytes()));
  std::optional<Relation> relation = r.view().relation(oid);
  if (relation && relation->system != nullptr)
    for (const SystemColumn& c : relation->system->columns())
      if (c.name == a[1].as_bytes()) return null();
  const ColumnDescriptor* column = relation && relation->table && relation->index == nullptr
                                       ? relation->table->column(std::string_view(a[1].as_bytes()))
                                       : nullptr;
  if (column == nullptr)
    return invalid_argument("column \"" + std::string(a[1].as_bytes()) + "\" of relation \"" +
                                std::string(relation ? relation->name : a[0].as_bytes()) +
                                "\" does not exist",
                            sqlstate::kUndefinedColumn);
  std::optional<Relation> sequence =
      column->owned_sequence != 0 ? r.view().relation(column->owned_sequence) : std::nullopt;
  if (!sequence) sequence = r.view().relation(r.view().catalog().owned_sequence(oid, column->id));
  return sequence ? text(r.view().qualified_name(*sequence)) : null();
}

Result<Datum> replica_identity_index(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation || !relation->table) return null();
  const IndexDescriptor& primary = relation->table->indexes.front();
  return primary.oid != 0 ? num(primary.oid) : null();
}

Result<Datum> index_column_property(const CatalogReader& r, Args a) {
  const std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation || relation->index == nullptr) return null();
  const IndexDescriptor& index = *relation->index;
  const auto at = static_cast<size_t>(a[1].as_int() - 1);
  if (at >= index.columns.size() + index.included.size()) return null();
  std::string property(a[2].as_bytes());
  for (char& c : property) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
  const bool key = at < index.columns.size(), btree = !is_gin(index);
  if (property == "returnable") return flag(btree);
  if (property == "orderable") return flag(btree && key);
  if (property == "distance_orderable") return flag(false);
  if (!key) return null();
  if (property == "asc") return flag(btree && !index.columns[at].descending);
  if (property == "desc") return flag(index.columns[at].descending);
  if (property == "nulls_first") return flag(index.columns[at].nulls_first);
  if (property == "nulls_last") return flag(btree && !index.columns[at].nulls_first);
  return property == "search_array" || property == "search_nulls" ? flag(btree) : null();
}

// For the kinds of objects that extensions have.
Result<Datum> object_in_words(const CatalogReader& r, Args a) {
  const Oid catalog = oid_of(a[0]), object = oid_of(a[1]);
  if (catalog == kNamespaceClass) {
    const std::string_view name = r.view().schema_name(object);
    return name.empty() ? null() : text("schema " + std::string(name));
  }
  if (catalog == kProcClass) {
    const std::string name = r.name_of(oid::kRegprocedure, object);
    return name.empty() ? null() : text("function " + name);
  }
  if (catalog != kRelationClass || a[2].as_int() != 0)
    return unimplemented("pg_describe_object() of anything but a schema, function or relation");
  const std::optional<Relation> relation = r.view().relation(object);
  if (!relation) return null();
  const char* kind = relation->kind == 'v'   ? "view "
                     : relation->kind == 'm' ? "materialized view "
                     : relation->kind == 'i' ? "index "
                     : relation->kind == 'S' ? "sequence "
                     : relation->kind == 'c' ? "composite type "
                                             : "table ";
  return text(kind + r.view().display_name(*relation));
}

// --- sizes ---

enum class Part : uint8_t { kTable, kIndexes, kAll };

std::optional<int64_t> bytes_of(const CatalogReader& r, const Relation& relation, Part part) {
  if (!r.facts().index_bytes) return std::nullopt;
  if (!relation.table || relation.kind == 'v') return 0;
  if (relation.index != nullptr) return r.facts().index_bytes(*relation.table, *relation.index);
  int64_t sum = 0;
  const auto& indexes = relation.table->indexes;
  for (size_t i = 0; i < indexes.size(); ++i) {
    // The primary index is the table itself.
    const bool wanted = part == Part::kAll || (i == 0) == (part == Part::kTable);
    if (!wanted) continue;
    std::optional<int64_t> bytes = r.facts().index_bytes(*relation.table, indexes[i]);
    if (!bytes) return std::nullopt;
    sum += *bytes;
  }
  return sum;
}

template <Part kPart>
Result<Datum> relation_size(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation) return null();
  std::optional<int64_t> bytes = bytes_of(r, *relation, kPart);
  return bytes ? num(*bytes) : null();
}

Datum database_bytes(const CatalogReader& r, Oid database) {
  int64_t sum = 0;
  for (const TablePtr& t : r.view().catalog().tables(database)) {
    Relation relation;
    relation.table = t;
    std::optional<int64_t> bytes = bytes_of(r, relation, Part::kAll);
    if (!bytes) return null();
    sum += *bytes;
  }
  return num(sum);
}

Result<Datum> database_size(const CatalogReader& r, Args a) {
  Oid oid = 0;
  for (const DatabaseDescriptor* d : r.view().catalog().databases())
    if (a[0].holds_int() ? d->oid == oid_of(a[0]) : d->name == a[0].as_bytes()) oid = d->oid;
  if (oid == 0) {
    if (a[0].holds_int()) return null();
    return invalid_argument("database \"" + std::string(a[0].as_bytes()) + "\" does not exist",
                            sqlstate::kInvalidCatalogName);
  }
  const Rights rights(r.view().catalog(), r.view().database(), r.facts().role);
  if (!rights.acts_as(kReadAllStatsRole))
    RETURN_IF_ERROR(rights.require(r.view().catalog(), oid, privilege::kConnect));
  return database_bytes(r, oid);
}

// All databases are in pg_default.
Result<Datum> tablespace_size(const CatalogReader& r, Args a) {
  const auto is = [&](Oid oid, std::string_view name) {
    return a[0].holds_int() ? oid_of(a[0]) == oid : a[0].as_bytes() == name;
  };
  if (is(1664, "pg_global")) return num(0);
  if (!is(kDefaultTablespace, "pg_default")) {
    if (a[0].holds_int()) return null();
    return invalid_argument("tablespace \"" + std::string(a[0].as_bytes()) + "\" does not exist",
                            sqlstate::kUndefinedObject);
  }
  int64_t sum = 0;
  for (const DatabaseDescriptor* d : r.view().catalog().databases()) {
    const Datum bytes = database_bytes(r, d->oid);
    if (bytes.is_null()) return null();
    sum += bytes.as_int();
  }
  return num(sum);
}

// Units change at ten times their size, so that at least two digits are shown.
Result<Datum> size_pretty(const CatalogReader&, Args a) {
  if (!a[0].holds_int()) return unimplemented("pg_size_pretty(numeric)");
  const int64_t bytes = a[0].as_int();
  const bool negative = bytes < 0;
  uint64_t v = negative ? 0 - static_cast<uint64_t>(bytes) : static_cast<uint64_t>(bytes);
  if (v < 10 * 1024) return text(std::to_string(bytes) + " bytes");
  v >>= 9;  // twice the number of kB: the last bit rounds
  std::string_view unit;
  for (std::string_view u : {"kB", "MB", "GB", "TB", "PB"}) {
    unit = u;
    if (v < 20 * 1024 - 1 || u == "PB") break;
    v >>= 10;
  }
  const uint64_t rounded = (v + 1) / 2;
  return text((negative ? "-" : "") + std::to_string(rounded) + " " + std::string(unit));
}

// --- names ---

template <Oid kType>
Result<Datum> to_reg(const CatalogReader& r, Args a) {
  Result<Oid> oid = r.resolve(kType, a[0].as_bytes());
  if (oid.ok()) return num(*oid);
  // What isn't there is null; a malformed or forbidden name stays an error.
  if (oid.status().sqlstate() == sqlstate::kInvalidName ||
      oid.status().sqlstate() == sqlstate::kInsufficientPrivilege)
    return oid.status();
  return null();
}
Result<Datum> to_regtype(const CatalogReader&, Args a) {
  Result<Type> type = parse_type_name(a[0].as_bytes());
  return type.ok() ? num(type->oid) : null();
}

Result<Datum> start_time(const CatalogReader& r, Args) { return num(r.facts().node_start); }

Result<Datum> filenode(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  return relation && relation->kind != 'v' ? num(relation->oid) : null();
}
Result<Datum> is_publishable(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation) return null();
  return flag(relation->table != nullptr && relation->index == nullptr);
}

struct Entry {
  std::string_view name;
  Call call;
};

// By name: overloads differ in how they name the object, which the values tell.
constexpr Entry kCalls[] = {
    {"col_description", column_description},
    {"obj_description", object_description},
    {"pg_collation_is_visible", collation_is_visible},
    {"pg_database_size", database_size},
    {"pg_describe_object", object_in_words},
    {"pg_function_is_visible", function_is_visible},
    {"pg_get_constraintdef", constraint_definition},
    {"pg_get_expr", expression},
    {"pg_get_function_arguments", function_arguments},
    {"pg_get_function_identity_arguments", function_arguments},
    {"pg_get_function_result", function_result},
    {"pg_get_indexdef", index_definition_of},
    {"pg_get_partition_constraintdef", partition_constraint_definition},
    {"pg_get_partkeydef", partition_key_definition},
    {"pg_get_replica_identity_index", replica_identity_index},
    {"pg_get_ruledef", always_null},
    {"pg_get_serial_sequence", serial_sequence},
    {"pg_get_statisticsobjdef_columns", always_null},
    {"pg_get_userbyid", user_by_id},
    {"pg_get_viewdef", view_definition_of},
    {"pg_index_column_has_property", index_column_property},
    {"pg_indexes_size", relation_size<Part::kIndexes>},
    {"pg_is_in_recovery", always_false},
    {"pg_is_other_temp_schema", other_temporary_schema},
    {"pg_my_temp_schema", my_temporary_schema},
    {"pg_opclass_is_visible", opclass_is_visible},
    {"pg_opfamily_is_visible", opfamily_is_visible},
    {"pg_operator_is_visible", operator_is_visible},
    {"pg_partition_ancestors", partition_ancestors},
    {"pg_partition_root", partition_root},
    {"pg_partition_tree", partition_tree},
    {"pg_postmaster_start_time", start_time},
    {"pg_relation_filenode", filenode},
    {"pg_relation_is_publishable", is_publishable},
    {"pg_relation_size", relation_size<Part::kTable>},
    {"pg_size_pretty", size_pretty},
    {"pg_table_is_visible", table_is_visible},
    {"pg_table_size", relation_size<Part::kTable>},
    {"pg_tablespace_location", no_location},
    {"pg_tablespace_size", tablespace_size},
    {"pg_total_relation_size", relation_size<Part::kAll>},
    {"pg_type_is_visible", type_is_visible},
    {"pg_conversion_is_visible", always_null},
    {"pg_statistics_obj_is_visible", always_null},
    {"pg_ts_config_is_visible", always_null},
    {"pg_ts_dict_is_visible", always_null},
    {"pg_ts_parser_is_visible", always_null},
    {"pg_ts_template_is_visible", always_null},
    {"row_security_active", always_false},
    {"shobj_description", shared_description},
    {"to_regclass", to_reg<oid::kRegclass>},
    {"to_regnamespace", to_reg<oid::kRegnamespace>},
    {"to_regproc", to_reg<oid::kRegproc>},
    {"to_regprocedure", to_reg<oid::kRegprocedure>},
    {"to_regrole", to_reg<oid::kRegrole>},
    {"to_regtype", to_regtype},
};

bool is_word_char(char c) {
  return c == '_' || c == '$' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         (c >= '0' && c <= '9') || static_cast<unsigned char>(c) >= 0x80;
}

}  // namespace

std::vector<ColumnId> check_columns(const TableDescriptor& table, std::string_view sql) {
  std::vector<ColumnId> out;
  for (size_t i = 0; i < sql.size();) {
    if (sql[i] == '\'') {
      i = std::min(sql.find('\'', i + 1), sql.size() - 1) + 1;
      continue;
    }
    const bool quoted = sql[i] == '"';
    if (!quoted && !is_word_char(sql[i])) {
      ++i;
      continue;
    }
    size_t begin = quoted ? i + 1 : i, end = begin;
    while (end < sql.size() && (quoted ? sql[end] != '"' : is_word_char(sql[end]))) ++end;
    const std::string_view word = sql.substr(begin, end - begin);
    const bool type_name = begin >= 2 && sql.substr(begin - 2, 2) == "::";
    const bool call = end < sql.size() && sql[end] == '(';
    i = end + 1;
    const ColumnDescriptor* c = type_name || call ? nullptr : table.column(word);
    if (c != nullptr && std::find(out.begin(), out.end(), c->id) == out.end()) out.push_back(c->id);
  }
  return out;
}

}  // namespace system

namespace {

std::vector<std::string> with_pg_catalog(std::vector<std::string> path) {
  if (std::find(path.begin(), path.end(), "pg_catalog") == path.end())
    path.insert(path.begin(), "pg_catalog");
  return path;
}

}  // namespace

CatalogReader::CatalogReader(CatalogPtr catalog, Oid database, std::vector<std::string> path,
                             CatalogFacts facts)
    : catalog_(std::move(catalog)),
      view_(*catalog_, database, with_pg_catalog(std::move(path))),
      facts_(std::move(facts)) {}

Result<Datum> CatalogReader::call(Oid, std::string_view name, std::span<const Datum> args) const {
  const CatalogTypeScope types(&view_.catalog(), view_.database(), view_.path());
  if (auto answer = system::routine_function(*this, name, args)) return *answer;
  for (const system::Entry& e : system::kCalls)
    if (e.name == name) return e.call(*this, args);
  if (auto result = system::call_access_function(*this, name, args)) return *result;
  return unimplemented(std::string(name) + "()");
}

}  // namespace quorate::sql
