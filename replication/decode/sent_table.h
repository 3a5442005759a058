// What a stream sends of one table, under one version of the catalog.
#pragma once

#include <functional>

#include "sql/catalog/publication.h"
#include "sql/eval/expr_eval.h"

namespace quorate::replication {

// As sql::RowCodec decodes it.
using RowValues = std::span<const sql::Datum>;

struct SentTable {
  struct Column {
    const sql::ColumnDescriptor* descriptor = nullptr;  // of `named`
    uint32_t position = 0;                              // in a row of `table`
    bool identifies = false;                            // an old row has it
  };
  struct Filter {
    uint8_t actions = 0;
    sql::Oid publication = 0;
    std::string sql;
    Result<sql::CompiledExpr> condition;  // an error counts when a row is tested
  };

  sql::TablePtr table;
  sql::TablePtr named;  // in messages: the table or an ancestor
  std::string schema;   // of `named`
  std::vector<Column> columns;
  uint8_t actions = 0;          // sql::publishes
  uint8_t unfiltered = 0;       // those that are sent for all rows
  std::vector<Filter> filters;  // for the others, one must hold

  // All changes and all columns.
  static SentTable whole(const sql::CatalogSnapshot& catalog, const sql::TablePtr& table);
  // 0A000 if their column lists differ. Needs a TypeScope.
  static Result<SentTable> published(const sql::CatalogPtr& catalog, const sql::TablePtr& table,
                                     const std::vector<sql::PublicationPtr>& publications);

  bool has_identity() const {
    return sql::has_full_identity(*table) || std::ranges::any_of(columns, &Column::identifies);
  }
  // Where a filter fails with an error, its publication decides as it is defined in the `present`
  // catalog. So ALTER PUBLICATION can get a slot past the row.
  Result<bool> passes(uint8_t action, RowValues row, sql::EvalContext* context,
                      const std::function<sql::CatalogPtr()>& present) const;
};

// Whether the column is stored with other bytes in the two rows.
bool value_differs(const sql::TableDescriptor& table, uint32_t position, RowValues a, RowValues b);

}  // namespace quorate::replication
