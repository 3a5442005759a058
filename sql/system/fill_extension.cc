// The schema quorate and its contents are shown as a built-in extension, so that pg_dump and other
// tools don't take them for a user's objects.
#include "sql/system/rows.h"
#include "sql/system/system_tables.h"
#include "values/functions/registry.h"

namespace quorate::sql::system {
namespace {
constexpr Oid kExtensionClass = 3079, kQuorateExtension = 13102;
}

void fill_extension(const Source&, Rows* out) {
  out->add({num(kQuorateExtension), text("quorate"), num(kSuperuser), num(kPgCatalog), flag(false),
            text("1.0"), null(), null()});
}

void add_extension_members(Rows* depend) {
  const auto add = [depend](Oid catalog, Oid member) {
    depend->add({num(catalog), num(member), num(0), num(kExtensionClass), num(kQuorateExtension),
                 num(0), letter('e')});
  };
  add(kNamespaceClass, kQuorateSchema);
  for (const ShapedTable* t : shaped_tables())
    if (t->schema() == "quorate") add(kRelationClass, t->oid());
  for (const FunctionInfo* f : all_functions())
    if (f->name.starts_with("quorate.")) add(kProcClass, f->oid);
}

}  // namespace quorate::sql::system
