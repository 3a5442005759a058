// A backup has the descriptors of its cluster's attached tables, but neither their rows nor their sources.
#pragma once

#include "sql/catalog/catalog_data.h"

namespace quorate::backup {

// Removes each attachment from a backup's catalog, and from its OIDs. One that a view or a column
// depends on stays, so that these are not lost. Reading its tables is an error.
void leave_out_attachments(sql::CatalogData* saved, std::vector<sql::Oid>* oids);

}  // namespace quorate::backup
