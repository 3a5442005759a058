// Comments, as pg_description and its functions show them.
#pragma once

#include "sql/system/catalog_reader.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

void fill_description(const Source& s, Rows* out);
runtime::Task<Status> add_large_object_comments(SystemTableContext context, Rows* out);
// obj_description(object, catalog), but not for large objects.
Result<Datum> comment_in_catalog(EvalContext& context, std::span<const Datum> args);
void fill_shared_description(const Source& s, Rows* out);

}  // namespace quorate::sql::system
