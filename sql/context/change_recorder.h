// Keeps a transaction's changes to published tables, and commits them as its change record
// (sql/catalog/change_record.h).
//
// Entries stay with the session until COMMIT, beyond work_mem in a temporary file, so a rollback to a
// savepoint only cuts the list. A transaction whose only change is one INSERT, or one UPDATE that
// keeps the key, marks that row instead of writing a record.
//
// A change is published by the definitions of its own moment (safety: published-as-changed). So the
// record of a table begins when the node hears that the table is published, and the record's head tells
// streams to leave out what the transaction has written there before.
#pragma once

#include <memory>
#include <span>

#include "sql/exec/write/change_sink.h"
#include "values/types/type.h"

namespace quorate::sql {

class SessionContext;

std::unique_ptr<ChangeSink> make_change_sink(SessionContext& session);

// After a TRUNCATE statement has given these tables their new storage.
Status record_truncation(SessionContext& session, std::span<const Oid> tables, bool cascade,
                         bool restart_identity);
// Another node has written the table for this transaction, by the same version of the catalog.
void note_unpublished_write(SessionContext& session, Oid table);
// Whether all that the transaction has done to the table is in its record.
bool is_recorded(const SessionContext& session, Oid table);
// Whether its record has only what it has done since the table was published.
bool is_recorded_late(const SessionContext& session, Oid table);
// Before the commit. Finds the tables that were published after the transaction last wrote them.
void record_late_tables(SessionContext& session);
// Streams will show the transaction under this pg_current_xact_id().
void record_transaction_number(SessionContext& session, uint64_t number);

// For pg_logical_emit_message(). Gives the end of the microsecond in which the message has committed,
// which is its LSN unless others follow it there. For a `transactional` one it gives a position of the
// transaction's snapshot.
runtime::Task<Result<uint64_t>> record_message(SessionContext* session, bool transactional,
                                               Bytes prefix, Bytes content);

}  // namespace quorate::sql
