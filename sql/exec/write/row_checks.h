// What a row must satisfy by itself: NOT NULL, CHECK, the bound of its partition, and row-level security.
#pragma once

#include <absl/functional/function_ref.h>

#include "sql/exec/execution.h"

namespace quorate::sql {

// "Failing row contains (1, x).", with the columns that the user may see.
std::string failing_row(const TableDescriptor& table, std::span<const Datum> row,
                        const IoContext& io);

// Gives that text, for the table that the statement names.
using FailingRow = absl::FunctionRef<std::string()>;
// NOT NULL and CHECK. The check options of views are tested once the row is written.
Status check_constraints(const ExecContext& context, const TableWrite& write,
                         std::span<const Datum> row, FailingRow detail);
Status check_bound(const ExecContext& context, const TableWrite& write, std::span<const Datum> row,
                   FailingRow detail);
// 42501. Policies come after BEFORE triggers, and before any constraint, whose error could tell of
// other rows.
Status check_policies(const ExecContext& context, const TableWrite& write, PolicyRow which,
                      std::span<const Datum> row);

}  // namespace quorate::sql
