#include "sql/auth/call_rights.h"

namespace quorate::sql {
namespace {

constexpr size_t kAllowedCallsMax = 1024;

// True if `known` was another.
bool follow_catalog(std::weak_ptr<const CatalogSnapshot>* known, const CatalogPtr& now) {
  if (!known->owner_before(now) && !now.owner_before(*known)) return false;
  *known = now;
  return true;
}

Bytes routine_definition(RoutineDescriptor r) {
  r.comment.clear();
  r.ownership.acl.reset();
  return r.encoded();
}

// Also a routine without SECURITY DEFINER may decide what a view or a definer shows.
Status check_past_routine(const CatalogSnapshot& present, const Rights& reader,
                          const RoutineDescriptor& then) {
  const RoutinePtr now = find_routine(present, then.oid);
  if (now && routine_definition(*now) == routine_definition(then)) return {};
  if (reader.acts_as(then.ownership.owner) && (!now || reader.acts_as(now->ownership.owner)))
    return {};
  return denied_in_past("function", then.name);
}

}  // namespace

Status CallRights::check(const CatalogPtr& catalog, bool in_past, const RoutineDescriptor& r,
                         Oid role) {
  if (role == 0) role = roles_.current();
  if (role == kPostgresRole && !in_past) return {};
  const CatalogPtr present = source_.present();
  if (follow_catalog(&catalog_, catalog)) allowed_.clear();
  if (follow_catalog(&present_, present) || allowed_.size() >= kAllowedCallsMax) allowed_.clear();
  const std::tuple key(r.oid, role, roles_.outer());
  if (allowed_.contains(key)) return {};
  RETURN_IF_ERROR(
      Rights(*present, source_.database_oid(), role).require(*present, r.oid, privilege::kExecute));
  if (in_past)
    RETURN_IF_ERROR(
        check_past_routine(*present, Rights(*present, source_.database_oid(), roles_.outer()), r));
  allowed_.insert(key);
  return {};
}

}  // namespace quorate::sql
