// Comments, as pg_description and its functions show them.
#pragma once

#include "sql/system/catalog_reader.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

void fill_description(const Source& s, Rows* out);
void fill_shared_description(const Source& s, Rows* out);

}  // namespace quorate::sql::system
