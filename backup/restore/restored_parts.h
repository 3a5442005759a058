// A copy without the parts that a plan leaves out. It still has the backup's OIDs.
#pragma once

#include "backup/restore/restore_plan.h"

namespace quorate::backup {

// Left out are its ties to tables that are not copied, and indexes that would need a new build.
sql::TableDescriptor restored_part(const sql::CatalogData& saved, const RestorePlan& plan,
                                   sql::TableDescriptor table,
                                   std::vector<std::string>* notices = nullptr);
sql::SequenceDescriptor restored_part(const RestorePlan& plan, sql::SequenceDescriptor sequence);
std::unique_ptr<sql::ObjectDescriptor> restored_part(const RestorePlan& plan,
                                                     const sql::ObjectDescriptor& object);

}  // namespace quorate::backup
