// Every place in a descriptor that holds an OID (safety: renumbered), but for its schema and what
// belongs to the cluster: roles and tablespaces. restored_objects.cc finds those by name.
//
// renumbering_test.cc fails when a stored field is added.
#pragma once

#include "backup/restore/renumbering.h"
#include "sql/statistics/statistics.h"

namespace quorate::backup {

// What the descriptor defines: itself and its parts. For an enum or a domain, `created` stands for itself.
std::vector<sql::Oid> own_numbers(const sql::CatalogSnapshot& saved, sql::Oid object);

void renumber(const Renumbering& numbers, const sql::CatalogSnapshot& saved,
              sql::TableDescriptor* table);
void renumber(const Renumbering& numbers, sql::SequenceDescriptor* sequence);
void renumber(const Renumbering& numbers, sql::ObjectDescriptor* object);
void renumber(const Renumbering& numbers, sql::TableStatistics* statistics);

}  // namespace quorate::backup
