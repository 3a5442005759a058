// Which objects of a live database can stand for those of a backup.
//
//   an enum      has all saved labels, with the same sort keys
//   a domain     has the same base, and no constraint that saved values might break
//   a row type   or another relation begins with the saved columns, and has the saved primary key
//   a routine    has the same parameters and result. If it is immutable also the same body, since
//                index entries and generated values are not computed again
//   a sequence or an extension: any
//
// What can run code must also belong to the role of the same name, or to a superuser.
#pragma once

#include "backup/restore/restore_plan.h"

namespace quorate::backup {

// Of a relation, type, routine or the like.
struct ObjectHeading {
  sql::Oid parent = 0;  // 0: there is no such object
  std::string noun, name;
  std::string text() const { return noun + " \"" + name + "\""; }
};
ObjectHeading heading_of(const sql::CatalogData& catalog, sql::Oid object);
// All that have a heading.
std::vector<sql::Oid> objects_of(const sql::CatalogData& catalog, sql::Oid database);

// The object of that kind and name in a schema of `present`, or 0. A routine has the same arguments.
sql::Oid namesake(const sql::CatalogData& saved, const sql::CatalogData& present, sql::Oid object,
                  const sql::SchemaDescriptor* schema, const Renumbering& numbers);
// Whether numbers(object) can stand for it, provided that the types within it fit too.
bool fits(const sql::CatalogData& saved, const sql::CatalogData& present, sql::Oid object,
          const Renumbering& numbers);
// For all that the plan does not copy yet: a namesake that fits, in the old schema or else in the new.
std::map<sql::Oid, sql::Oid> find_counterparts(const sql::CatalogData& saved,
                                               const sql::CatalogData& present,
                                               const RestorePlan& plan);
// Routines that quoted bodies of `callers` seem to call, also through others, and that will be missing
// or unfit under their names. It goes by the words of the bodies, so it takes all overloads.
// What an immutable routine calls must have its saved body, whatever its own volatility.
std::set<sql::Oid> unfit_callees(const sql::CatalogData& saved, const sql::CatalogData& present,
                                 const RestorePlan& plan, std::set<sql::Oid> callers);

}  // namespace quorate::backup
