// What a change of the catalog touches (safety: side-by-side).
//
// Two changes can be made side by side unless their footprints conflict. Each locks its own, by row
// locks on keys that have no row. A lock can be lost, so it is also compared with all that others
// publish meanwhile.
#pragma once

#include "sql/catalog/catalog_data.h"
#include "sql/catalog/locks/modes.h"
#include "txn/transaction.h"

namespace quorate::sql {

// An object, as far as other changes care.
struct Outline {
  // Of what the catalog has under that id. It may be halfway through a change.
  Outline(const CatalogData& data, Oid oid);
  Outline(const CatalogData& data, TablePtr table);

  bool exists = false, temporary = false;
  bool only_named = false;  // what refers to it cares only that it exists
  bool is_publication = false;
  TablePtr table;
  std::set<Bytes> names;
  std::set<std::pair<Oid, ColumnId>> references;

 private:
  void add_table(const CatalogData& data);
  void add_object(const CatalogData& data, const ObjectPtr& object);
  void add_common(const CatalogData& data, Oid parent, std::string_view name, const Ownership& o);
  void add_reference(const CatalogData& data, Oid on, ColumnId column);
};

struct Footprint {
  // kKeyShared: it is newly referred to. kNoKeyExclusive: it is written. kExclusive: so that what
  // refers to it may no longer fit.
  std::map<Oid, txn::LockMode> objects;
  std::set<Bytes> names;  // that are newly used
  TableUses tables;       // the locks that keep their users out; unsorted

  Footprint() = default;
  Footprint(Oid oid, const Outline& before, const Outline& after);
  // Of what was published between two versions.
  Footprint(const CatalogData& older, const CatalogData& newer);

  void add(Oid object, txn::LockMode mode);
  void add(const Footprint& other);
  bool conflicts_with(const Footprint& other) const;
};

// The weakest lock under which the one descriptor may become the other.
TableMode mode_of_change(const TableDescriptor& before, const TableDescriptor& after);

// Locks what `held` lacks, and adds it there. True: there was some.
runtime::Task<Result<bool>> lock_footprint(txn::Transaction* txn, Footprint wanted,
                                           Footprint* held);

}  // namespace quorate::sql
