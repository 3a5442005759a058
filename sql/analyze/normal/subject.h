// What a stored expression is written over, and what it serves as.
#pragma once

#include "sql/catalog/descriptor.h"

namespace quorate::sql::normal {

struct Subject {
  const TableDescriptor* table = nullptr;  // or domain_row(); null: there are no columns
  std::optional<Type> type = {};           // that it is assigned to
  enum class Use : uint8_t { kValue, kKey, kPredicate, kTrigger } use = Use::kValue;
};

inline Subject key_of(const TableDescriptor& t) { return {&t, {}, Subject::Use::kKey}; }
inline Subject predicate_of(const TableDescriptor& t) { return {&t, {}, Subject::Use::kPredicate}; }
inline Subject trigger_of(const TableDescriptor& t) { return {&t, {}, Subject::Use::kTrigger}; }

}  // namespace quorate::sql::normal
