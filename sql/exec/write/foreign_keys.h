// The reads and errors of a foreign key's check, immediate or deferred. `values` are in the order of the step's columns, and none is null.
#pragma once

#include <absl/container/inlined_vector.h>

#include "sql/exec/execution.h"

namespace quorate::sql {

// The entries that a child's parent may have. Any of them will do. There is none if the parent's
// types have no equal values, and more than one only where a conversion is ambiguous.
using ParentKeys = absl::InlinedVector<Bytes, 1>;
Status parent_keys(const ParentStep& step, std::span<const Datum> values, const IoContext& io,
                   ParentKeys* keys);
txn::ReadOptions parent_read_options(const ParentStep& step, const ExecContext& context);
// Those of the keys that the parent has, sorted. They stay until the transaction ends.
runtime::Task<Result<std::vector<Bytes>>> find_parents(ExecContext* context, const ParentStep* step,
                                                       std::vector<Bytes> keys);
bool refers(const ChildStep& step, std::span<const Datum> row, const std::vector<Datum>& values,
            const IoContext& io);
// 23503 if some of the columns are null in `row`, but not all.
Status check_match_full(const TableDescriptor& child, const std::string& schema,
                        const std::string& constraint, const std::vector<uint32_t>& columns,
                        std::span<const Datum> row);

// Waits for who may delete this row, which refers to `values`. Ok: it still does. Otherwise the
// statement starts over.
runtime::Task<Status> wait_for_child(ExecContext* context, const ChildStep* step,
                                     const std::vector<Datum>* values, Bytes key);

// 23503, for a change of the child and of the parent.
Status parent_missing(const TableDescriptor& child, const std::string& schema,
                      const ParentStep& step, std::span<const Datum> values, const IoContext& io);
Status still_referenced(const TableDescriptor& parent, const ChildStep& step,
                        std::span<const Datum> values, const IoContext& io);

}  // namespace quorate::sql
