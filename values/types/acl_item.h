// Privileges, and the type aclitem. Its value is its text: "grantee=r*w/grantor".
#pragma once

#include <string>

#include "base/status.h"
#include "values/types/io_context.h"

namespace quorate::sql {

// PostgreSQL's bits. Frozen: on disk.
namespace privilege {
inline constexpr uint32_t kInsert = 1, kSelect = 2, kUpdate = 4, kDelete = 8, kTruncate = 16,
                          kReferences = 32, kTrigger = 64, kExecute = 128, kUsage = 256,
                          kCreate = 512, kTemporary = 1024, kConnect = 2048, kEnd = 16384;
inline constexpr uint32_t kOfTable = 127, kOfColumn = kInsert | kSelect | kUpdate | kReferences,
                          kOfSequence = kUsage | kSelect | kUpdate;
}  // namespace privilege

// Of the lowest bit, in upper case.
std::string_view privilege_name(uint32_t bits);
// In any case; 0 for an unknown name.
uint32_t privilege_named(std::string_view name);

struct AclItem {
  std::string grantee, grantor;  // an empty grantee is PUBLIC
  uint32_t privileges = 0, grant_options = 0;
  std::string text() const;
};
// Checks the roles if `catalog` is given.
Result<AclItem> parse_acl_item(std::string_view text, const CatalogNames* catalog = nullptr);

}  // namespace quorate::sql
