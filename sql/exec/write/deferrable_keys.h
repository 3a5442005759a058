// Deferrable UNIQUE and PRIMARY KEY constraints.
//
// Their entries end with the row's own key, like those of a plain index, so duplicates can be stored. A check reads all entries with the same values. That read is proved at commit at every isolation level, so two transactions can't both add a value (safety: locks-save-work).
#pragma once

#include "sql/exec/execution.h"

namespace quorate::sql {

// The prefix that all entries with the row's values have; empty if a null makes the row distinct.
Result<Bytes> unique_prefix(const RowCodec& codec, size_t index, std::span<const Datum> row);

// Key and value of the first entry in `span` that repeats the values of another.
runtime::Task<Result<std::optional<std::pair<Bytes, Bytes>>>> find_duplicate(txn::Transaction* txn,
                                                                             const RowCodec* codec,
                                                                             size_t index,
                                                                             KeySpan span);

// 23505 if a prefix has two entries. Sees all that the transaction has written.
runtime::Task<Status> check_unique_prefixes(ExecContext* context, const RowCodec* codec,
                                            size_t index, std::string schema,
                                            std::vector<Bytes> prefixes);

// 23505 for an entry of any unique index.
Status duplicate_key(const RowCodec& codec, size_t index, const std::string& schema, BytesView key,
                     BytesView value, const IoContext& io);

}  // namespace quorate::sql
