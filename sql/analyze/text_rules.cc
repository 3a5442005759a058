#include "sql/analyze/text_rules.h"

#include "base/stack.h"
#include "fmt/format.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/types.h"
#include "values/extensions/citext/citext.h"
#include "values/functions/text/quote.h"
#include "values/search/definition.h"
#include "values/search/fingerprints.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// The rules that something depends on.
struct RulesUsed {
  bool letters = false, icu_locales = false, stemmers = false;

  void add_type(const CatalogSnapshot& catalog, Oid type) {
    check_stack();
    type = base_type(catalog, Type{type}).oid;
    letters |= type == citext::kType;
    if (const Oid element = element_type(type); element != 0) add_type(catalog, element);
    if (!is_composite(type)) return;
    if (const TablePtr row = catalog.table(defining_object(type)))
      for (const ColumnDescriptor& field : row->columns)
        if (!field.dropped) add_type(catalog, field.type.oid);
  }

  void add_call(const Expr& call) {
    const FunctionInfo& f = *call.function;
    // A user's function may call anything.
    const bool unknown = f.name == kStoredRoutinePrefix;
    const bool searches = f.args[0] == oid::kRegconfig || f.args[0] == oid::kRegdictionary;
    const bool equality = call.op != nullptr && call.op->comparison == ComparisonKind::kEqual;
    letters |= unknown || uses_letters(f);
    stemmers |= unknown || (searches && !names_simple_configuration(*call.args[0]));
    icu_locales |= unknown || f.name.find("normalize") != std::string_view::npos ||
                   (!equality && order_of_collation(call.input_collation) != nullptr);
  }

  Status add_expression(const CatalogPtr& catalog, const TablePtr& table, const std::string& sql) {
    if (sql.empty()) return {};
    ASSIGN_OR_RETURN(const ExprPtr e, bind_stored(sql, table, catalog));
    walk(*e, [&](const Expr& x) {
      add_type(*catalog, x.type.oid);
      if (x.function != nullptr) add_call(x);
    });
    return {};
  }

  static bool names_simple_configuration(const Expr& e) {
    return is_constant(e) && !e.value.is_null() &&
           std::ranges::any_of(search::builtins(), [&e](const search::Builtin& b) {
             return b.oid == e.value.as_int() && b.name == "simple";
           });
  }
};

// Names the first of the used rules that differs. Null if none does.
const char* changed_rule(RulesUsed used, const TextRules& then, const TextRules& now) {
  if (used.stemmers && then.stemmers != now.stemmers) return "version of libstemmer";
  if ((used.letters && then.letters != now.letters) ||
      (used.icu_locales && then.icu_locales != now.icu_locales))
    return "version of ICU";
  return used.letters && then.ascii_letters != now.ascii_letters ? "LC_CTYPE" : nullptr;
}

Status must_be_rebuilt(const CatalogSnapshot& catalog, const TableDescriptor& table,
                       std::string message) {
  return failed_precondition(std::move(message), sqlstate::kObjectNotInPrerequisiteState)
      .with_detail("This node would compute other keys or words than the stored ones.")
      .with_hint(fmt::format(
          "Make sure that all nodes have the same libraries, then rebuild it with REINDEX TABLE "
          "{}.{}.",
          quoted_identifier(catalog.schema(table.schema)->name), quoted_identifier(table.name)));
}

}  // namespace

TextRules current_text_rules(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  const LibraryFingerprints& linked = library_fingerprints();
  const SchemaDescriptor* schema = catalog.schema(table.schema);
  const DatabaseDescriptor* database = schema ? catalog.database(schema->database) : nullptr;
  return {linked.letters, linked.icu_locales, linked.stemmers,
          database != nullptr && database->ascii_letters};
}

bool has_other_text_rules(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  if (table.partition_key || table.view || table.composite) return false;  // it has no rows
  const TextRules now = current_text_rules(catalog, table);
  return std::ranges::any_of(table.indexes,
                             [&now](const IndexDescriptor& i) { return i.built_with != now; });
}

Status check_index_rules(const CatalogPtr& catalog, const TablePtr& table, size_t position) {
  if (!has_other_text_rules(*catalog, *table)) return {};
  const IndexDescriptor& index = table->indexes[position];
  RulesUsed used;
  RETURN_IF_ERROR(used.add_expression(catalog, table, index.predicate_sql));
  for (const IndexColumn& key : index.columns) {
    if (key.column == kRowidColumn) continue;
    used.add_type(*catalog, indexed_type(*table, key));
    used.icu_locales |= !key.order.icu_locale.empty();
    RETURN_IF_ERROR(used.add_expression(catalog, table, key.expression_sql));
    if (const IndexClass* c = class_of(*table, key)) used.letters |= c->name.ends_with("trgm_ops");
  }
  const char* rule = changed_rule(used, index.built_with, current_text_rules(*catalog, *table));
  if (rule == nullptr) return {};
  return must_be_rebuilt(*catalog, *table,
                         fmt::format("index \"{}\" was built with another {}", index.name, rule));
}

Status check_column_rules(const CatalogPtr& catalog, const TablePtr& table, size_t position) {
  const ColumnDescriptor& column = table->columns[position];
  if (column.dropped || !has_other_text_rules(*catalog, *table)) return {};
  RulesUsed used;
  RETURN_IF_ERROR(used.add_expression(catalog, table, column.generated_sql));
  // A trigger or the application has computed such a column, most likely with to_tsvector().
  if (column.generated_sql.empty() && stored_as(column.type.oid) == oid::kTsvector)
    used.letters = used.stemmers = true;
  const char* rule =
      changed_rule(used, table->indexes[0].built_with, current_text_rules(*catalog, *table));
  if (rule == nullptr) return {};
  const auto index = std::ranges::find_if(table->indexes, [&column](const IndexDescriptor& i) {
    return std::ranges::count(i.columns, column.id, &IndexColumn::column) > 0;
  });
  return must_be_rebuilt(
      *catalog, *table,
      index != table->indexes.end()
          ? fmt::format(R"(index "{}" and its column "{}" were built with another {})", index->name,
                        column.name, rule)
          : fmt::format(R"(column "{}" of table "{}" was computed with another {})", column.name,
                        table->name, rule));
}

Status check_table_rules(const CatalogPtr& catalog, const TablePtr& table) {
  if (!has_other_text_rules(*catalog, *table)) return {};
  for (size_t i = 0; i < table->indexes.size(); ++i)
    RETURN_IF_ERROR(check_index_rules(catalog, table, i));
  for (size_t i = 0; i < table->columns.size(); ++i)
    RETURN_IF_ERROR(check_column_rules(catalog, table, i));
  return {};
}

}  // namespace quorate::sql
