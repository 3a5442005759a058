// The extensions, one folder each, and the OIDs that are theirs.
#pragma once

#include "values/functions/extension.h"

namespace quorate::sql {

ExtensionInfo pgcrypto_extension();            // 13700 to 13749
ExtensionInfo uuid_ossp_extension();           // 13750 to 13769
ExtensionInfo pg_stat_statements_extension();  // 13791
ExtensionInfo citext_extension();              // 14000 to 14199, types 16200 and 16201
ExtensionInfo hstore_extension();              // 14200 to 14399, types 16202 and 16203
ExtensionInfo unaccent_extension();            // 14400 to 14449
ExtensionInfo pg_trgm_extension();             // 14450 to 14599
ExtensionInfo btree_gin_extension();           // 14600 to 14799
ExtensionInfo btree_gist_extension();          // 14800 to 14999
ExtensionInfo ltree_extension();               // 15000 to 15299, types 16204 to 16209
ExtensionInfo cube_extension();                // 15300 to 15449, types 16210 and 16211
ExtensionInfo earthdistance_extension();       // 15450 to 15499, types 16212 and 16213
ExtensionInfo intarray_extension();            // 15500 to 15649, types 16214 and 16215
ExtensionInfo fuzzystrmatch_extension();       // 15650 to 15699
ExtensionInfo tablefunc_extension();           // 15700 to 15749
ExtensionInfo moddatetime_extension();         // 15750 to 15759
ExtensionInfo tsm_system_rows_extension();     // 15760 to 15769
ExtensionInfo lo_extension();                  // 15770 to 15789, types 16216 and 16217

}  // namespace quorate::sql
