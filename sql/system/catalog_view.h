// Relations of one database, own and system ones alike, by OID and by name, and the definitions
// that PostgreSQL prints for them.
#pragma once

#include "sql/analyze/normal/subject.h"
#include "sql/catalog/database_catalog.h"
#include "sql/catalog/expression_text.h"
#include "sql/catalog/routine.h"
#include "sql/system/system_tables.h"

namespace quorate::sql::system {

struct Relation {
  Oid oid = 0, schema = 0;
  std::string_view name;
  char kind = 'r';  // pg_class.relkind: r table, i index, S sequence, v view
  // What stands behind it: of an index, its table too.
  TablePtr table;
  const IndexDescriptor* index = nullptr;
  SequencePtr sequence;
  const ShapedTable* system = nullptr;
};

struct SchemaName {
  Oid oid = 0;
  std::string_view name;
};

enum class Style : uint8_t { kPlain, kPretty };

class CatalogView {
 public:
  // `path`: the search path with pg_catalog in its place. The view lives no longer than `catalog`.
  CatalogView(const CatalogSnapshot& catalog, Oid database, std::vector<std::string> path = {},
              const EvalContext* session = nullptr)
      : catalog_(catalog, database),
        database_(database),
        path_(std::move(path)),
        session_(session) {}

  const CatalogSnapshot& catalog() const { return catalog_; }
  Oid database() const { return database_; }
  RoutinePath routines() const { return {catalog_, database_, path_}; }
  const std::vector<std::string>& path() const { return path_; }

  // Its settings say how constants are written. May be null.
  const EvalContext* session() const { return session_; }
  void set_session(const EvalContext* session) { session_ = session; }

  std::vector<SchemaName> schemas() const;
  std::optional<SchemaName> schema(std::string_view name) const;
  std::string_view schema_name(Oid oid) const;  // empty: none

  // Own relations (tables with their indexes, then sequences), then system ones.
  std::vector<Relation> relations() const;
  std::vector<Relation> own_relations() const;
  std::optional<Relation> relation(Oid oid) const;
  std::optional<Relation> relation(Oid schema, std::string_view name) const;
  // By the search path.
  std::optional<Relation> relation(std::string_view name) const;
  // Of an index, constraint or trigger.
  TablePtr table_of_part(Oid oid) const { return catalog_.table_of_part(oid); }
  bool visible(const Relation& r) const;
  bool is_other_temporary(Oid schema) const;
  // As regclass shows it: quoted, and qualified where it isn't visible.
  std::string display_name(const Relation& r) const;
  std::string qualified_name(const Relation& r) const;
  // A descriptor's expression as SQL writes it (sql/catalog/stored_names.h).
  std::string shown_expression(std::string_view sql, const normal::Subject& subject = {},
                               Style style = Style::kPlain) const;

 private:
  DatabaseCatalog catalog_;
  Oid database_;
  std::vector<std::string> path_;
  const EvalContext* session_;
};

// What CREATE INDEX would make it; `relation` is the table's name as it is to appear.
std::string index_definition(const CatalogView& view, const TableDescriptor& table,
                             const IndexDescriptor& index, std::string_view relation,
                             Style style = Style::kPlain);
// One column of it without its options, 1-based.
std::string index_column_definition(const CatalogView& view, const TableDescriptor& table,
                                    const IndexDescriptor& index, size_t column, Style style);
// Its operator class behind a blank, with options. Empty for the default one.
std::string class_clause(const CatalogView& view, const TableDescriptor& table,
                         const IndexColumn& key);
std::string exclusion_definition(const CatalogView& view, const TableDescriptor& table,
                                 const IndexDescriptor& index, Style style);
std::string key_definition(const TableDescriptor& table, const IndexDescriptor& index);
std::string check_definition(const CatalogView& view, const TableDescriptor& table,
                             const CheckDescriptor& check, Style style);
std::string foreign_key_definition(const CatalogView& view, const TableDescriptor& table,
                                   const ForeignKeyDescriptor& key);
std::string foreign_key_definition(const TableDescriptor& table, const ForeignKeyDescriptor& key,
                                   const TableDescriptor* target, const std::string& target_name);

}  // namespace quorate::sql::system
