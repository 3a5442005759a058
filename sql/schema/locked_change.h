// A schema change under table locks (safety: lock-before-use, scan-after-grant, side-by-side).
//
// The statement first changes descriptors in its transaction's own catalog. That tells what it must
// lock: no list has to be kept complete by hand. If others have published something by the time it
// has the locks, it is taken back and made again. Only then are rows read and written.
#pragma once

#include "sql/schema/publication.h"

namespace quorate::sql {

// `writer` has followed the node's catalog. Before any scan, its transaction moves to granted_at().
runtime::Task<Status> change_under_locks(const Ddl* ddl, CatalogWriter* writer, DdlContext* context,
                                         std::function<Timestamp()> granted_at);

// For publish(): a step that needs no table lock, up to where it can be sealed.
runtime::Task<Status> step_under_locks(const CatalogStep* step, CatalogWriter* writer,
                                       DdlContext* context);

}  // namespace quorate::sql
