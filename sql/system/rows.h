// How the system tables' rows are written: a source to read from, a builder that checks that each
// row has the relation's columns, and short names for values.
#pragma once

#include <initializer_list>

#include "base/work_meter.h"
#include "sql/catalog/system_table.h"
#include "values/types/array.h"

namespace quorate::sql::system {

// Fixed OIDs of objects that every database has (PostgreSQL's where it has them).
inline constexpr Oid kPgCatalog = 11, kInformationSchema = 13100, kQuorateSchema = 13101;
inline constexpr Oid kSuperuser = 10;
inline constexpr Oid kHeapAm = 2, kBtreeAm = 403;
// pg_class's OIDs of the catalogs that OIDs are explained with (pg_depend, pg_description).
inline constexpr Oid kTypeClass = 1247, kAttributeClass = 1249, kProcClass = 1255,
                     kRelationClass = 1259, kAttrdefClass = 2604, kConstraintClass = 2606,
                     kNamespaceClass = 2615, kDatabaseClass = 1262, kTablespaceClass = 1213;

// Defaults have no OID of their own in a descriptor; the pair gives one that is unique there.
inline Oid default_oid(Oid table, ColumnId column) { return table * 1600 + column; }

using Row = std::vector<Datum>;

class Rows {
 public:
  explicit Rows(size_t width) : width_(width) {}
  void add(std::initializer_list<Datum> values) {
    count_work(kItemWork * width_);
    CHECK(values.size() == width_);
    rows_.emplace_back(values);
  }
  void add_row(Row row) {
    count_work(kItemWork * width_);
    CHECK(row.size() == width_);
    rows_.push_back(std::move(row));
  }
  template <class Predicate>
  void remove_if(Predicate predicate) {
    std::erase_if(rows_, predicate);
  }
  std::vector<Row> take() { return std::move(rows_); }

 private:
  size_t width_;
  std::vector<Row> rows_;
};

struct Source {
  const CatalogSnapshot& catalog;
  Oid database;
  const DatabaseDescriptor* database_row;  // null: not in the catalog
  EvalContext* eval;                       // may be null
  const SessionLists* session;             // may be null
  std::vector<std::string> path() const {
    return eval != nullptr && eval->session != nullptr ? eval->session->current_schemas(true)
                                                       : std::vector<std::string>{};
  }
  std::string_view database_name() const {
    return database_row != nullptr ? std::string_view(database_row->name) : std::string_view();
  }
};
using Fill = void (*)(const Source&, Rows*);

// For rows that the node has to ask for. They follow those of a Fill. Without one, it is only called
// where `cluster` is set.
using Ask = runtime::Task<Status> (*)(SystemTableContext, Rows*);

// A system relation. With neither `fill` nor `ask` it is empty.
struct SystemRelation {
  Oid schema = 0;
  Oid oid = 0;  // PostgreSQL's for a table of pg_catalog, else ours
  std::string_view name;
  char kind = 'r';  // pg_class.relkind
  // "name type, name type!, ..." with typname's names, "!" for NOT NULL, and "yesno" for
  // information_schema's yes_or_no.
  std::string_view columns;
  Fill fill = nullptr;
  Ask ask = nullptr;
  bool fill_reads_catalog = true;
};
// Each file lists its relations below the functions that give their rows.
std::span<const SystemRelation> activity_tables();            // activity_tables.cc
std::span<const SystemRelation> cluster_tables();             // cluster_tables.cc
std::span<const SystemRelation> empty_tables();               // empty_tables.cc
std::span<const SystemRelation> job_tables();                 // jobs.cc
std::span<const SystemRelation> relation_tables();            // fill_relations.cc
std::span<const SystemRelation> constraint_tables();          // fill_constraints.cc
std::span<const SystemRelation> slot_tables();                // replication_slots.cc
std::span<const SystemRelation> type_tables();                // fill_types.cc
std::span<const SystemRelation> server_tables();              // fill_server.cc
std::span<const SystemRelation> origin_tables();              // replication_origins.cc
std::span<const SystemRelation> subscription_tables();        // subscription_tables.cc
std::span<const SystemRelation> tablespace_tables();          // tablespace_tables.cc
std::span<const SystemRelation> information_schema_tables();  // fill_information_schema.cc
std::span<const SystemRelation> information_usage_tables();   // fill_information_usage.cc

// fill_extension.cc: the rows of pg_extension, and those of pg_depend for its members.
void fill_extension(const Source& source, Rows* out);
void add_extension_members(const Source& source, Rows* depend);

inline Datum text(std::string_view v) { return Datum::of_bytes(v); }
inline Datum num(int64_t v) { return Datum::of_int(v); }
inline Datum flag(bool v) { return Datum::of_bool(v); }
inline Datum real(double v) { return Datum::of_double(v); }
inline Datum null() { return Datum::null(); }
// "char": zero or one byte.
inline Datum letter(char c) { return Datum::of_bytes({&c, 1}); }
inline Datum no_letter() { return Datum::of_bytes({}); }

template <class Numbers>
Datum number_array(Oid element, const Numbers& numbers, int32_t lower = 1) {
  std::vector<Datum> values;
  for (auto n : numbers) values.push_back(num(static_cast<int64_t>(n)));
  return Array::of(element, std::move(values), lower).to_datum();
}
template <class Numbers>
Datum int2vector(const Numbers& numbers) {
  return number_array(oid::kInt2, numbers, 0);
}
template <class Numbers>
Datum oidvector(const Numbers& numbers) {
  return number_array(oid::kOid, numbers, 0);
}

}  // namespace quorate::sql::system
