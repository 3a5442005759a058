// Operator classes of users in the catalogs. A class's OID also stands for its family and members.
#include "sql/catalog/index_method.h"
#include "sql/system/routines.h"

namespace quorate::sql::system {
namespace {

constexpr Oid kAmopClass = 2602, kAmprocClass = 2603;

std::vector<RoutinePtr> user_classes(const Source& s) {
  return routines_in(s.catalog, s.database, kUserOpclassClass);
}

void fill_amop(const Source& s, Rows* out) {
  for (const RoutinePtr& c : user_classes(s)) {
    const Datum type = num(c->parameters[0].type);
    out->add({num(c->oid), num(c->oid), type, type, num(1), letter('s'), num(c->equality),
              num(method_oid(IndexMethod::kHash)), num(0)});
  }
}

void fill_amproc(const Source& s, Rows* out) {
  for (const RoutinePtr& c : user_classes(s)) {
    const Datum type = num(c->parameters[0].type);
    out->add({num(c->oid), num(c->oid), type, type, num(2), num(c->implementation)});
  }
}

constexpr SystemRelation kClassMemberTables[] = {
    {kPgCatalog, kAmopClass, "pg_amop", 'r',
     "oid oid!, amopfamily oid!, amoplefttype oid!, amoprighttype oid!, "
     "amopstrategy int2!, amoppurpose char!, amopopr oid!, amopmethod oid!, "
     "amopsortfamily oid!",
     fill_amop},
    {kPgCatalog, kAmprocClass, "pg_amproc", 'r',
     "oid oid!, amprocfamily oid!, amproclefttype oid!, amprocrighttype oid!, "
     "amprocnum int2!, amproc regproc!",
     fill_amproc},
};

}  // namespace

void add_user_classes(const Source& s, Rows* pg_opclass) {
  for (const RoutinePtr& c : user_classes(s))
    pg_opclass->add({num(c->oid), num(method_oid(IndexMethod::kHash)), text(c->name),
                     num(c->parent), num(c->ownership.owner), num(c->oid),
                     num(c->parameters[0].type), flag(false), num(0)});
}

void add_class_members(const Source& s, Rows* pg_depend) {
  for (const RoutinePtr& c : user_classes(s))
    for (const Oid member : {kAmopClass, kAmprocClass})
      pg_depend->add({num(member), num(c->oid), num(0), num(kUserOpclassClass), num(c->oid), num(0),
                      letter('i')});
}

std::span<const SystemRelation> class_member_tables() { return kClassMemberTables; }

}  // namespace quorate::sql::system
