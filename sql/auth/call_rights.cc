#include "sql/auth/call_rights.h"

#include "sql/parse/tokens.h"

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

bool is_one_query(const RoutineDescriptor& r) {
  if (r.language != Language::kSql) return false;
  const std::vector<ScannedToken> tokens = scan_tokens(r.body);
  return std::ranges::adjacent_find(tokens, [](const ScannedToken& a, const ScannedToken& b) {
           return a.kind == ';' && b.kind != ';';
         }) == tokens.end();
}

// A SECURITY DEFINER routine may consult a table for its caller's right, which the past would bring
// back. So it lends its rights only to one query, which AccessList limits to one relation.
Status check_lending_in_past(const Rights& reader, Oid current, const RoutineDescriptor& r) {
  const bool reads_nothing = r.is_aggregate() || (r.bound && r.bound->names.sources.empty());
  const bool lends = r.security_definer && !reader.acts_as(r.ownership.owner);
  if (reads_nothing || (reader.acts_as(current) && (!lends || is_one_query(r)))) return {};
  return denied("permission denied for function " + r.name)
      .with_detail(
          "In the past, the SECURITY DEFINER function of another role must be one SQL query that "
          "calls no function which may read a table.");
}

}  // namespace

Status CallRights::check(const CatalogPtr& catalog, bool in_past, bool chosen_past,
                         const RoutineDescriptor& r, Oid role) {
  if (role == 0) role = roles_.current();
  if (role == kPostgresRole && !in_past) return {};
  const CatalogPtr present = source_.present();
  if (follow_catalog(&catalog_, catalog)) allowed_.clear();
  if (follow_catalog(&present_, present) || allowed_.size() >= kAllowedCallsMax) allowed_.clear();
  const std::tuple key(r.oid, role, roles_.current(), roles_.outer(), chosen_past);
  if (allowed_.contains(key)) return {};
  const Oid database = source_.database_oid();
  const Rights caller(*present, database, role);
  RETURN_IF_ERROR(caller.require(*present, r.oid, privilege::kExecute));
  if (in_past) {
    const Rights reader(*present, database, roles_.outer());
    RETURN_IF_ERROR(check_past_routine(*present, reader, r));
    if (chosen_past) RETURN_IF_ERROR(check_lending_in_past(reader, roles_.current(), r));
  }
  if (chosen_past && !caller.superuser())
    RETURN_IF_ERROR(Rights(*catalog, database, role).require(*catalog, r.oid, privilege::kExecute));
  allowed_.insert(key);
  return {};
}

}  // namespace quorate::sql
