// Comments, as pg_description and its functions show them.
#pragma once

#include "sql/system/catalog_functions.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

void fill_description(const Source& s, Rows* out);
void fill_shared_description(const Source& s, Rows* out);

Result<Datum> object_description(const CatalogReader& r, std::span<const Datum> args);
Result<Datum> column_description(const CatalogReader& r, std::span<const Datum> args);
Result<Datum> shared_description(const CatalogReader& r, std::span<const Datum> args);

}  // namespace quorate::sql::system
