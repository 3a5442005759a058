// WITH (...), SET (...) and RESET (...) of relations, columns and tablespaces.
#pragma once

#include <span>

#include "sql/catalog/descriptor.h"
#include "sql/parse/parse.h"
#include "values/functions/index/index_class.h"

namespace quorate::sql {

enum class ParametersOf : uint8_t {
  kNewTable,
  kTable,
  kIndex,
  kGinIndex,
  kGistIndex,
  kHashIndex,  // and SP-GiST
  kBrinIndex,
  kSignatureClass,
  kBloomClass,
  kManyRangesClass,
  kView,
  kColumn,
  kTablespace,
  kRangeCountClass
};

ParametersOf parameters_of(IndexMethod method);
ParametersOf parameters_of(ClassOptions options);

// Checks names and values. Those of TOAST tables and oids=false are left out.
Result<Parameters> read_parameters(std::span<PgQuery__Node* const> options, ParametersOf of);
// RESET: the names alone.
Result<Parameters> read_parameter_names(std::span<PgQuery__Node* const> options);

// A name without a value is removed.
void change_parameters(const Parameters& changes, Parameters* list);
void change_view_options(const Parameters& changes, ViewDefinition* view);
// Also of a view from before format 5, which has no list.
Parameters parameters_of(const TableDescriptor& table);

}  // namespace quorate::sql
