#include "sql/system/comments.h"

#include "sql/catalog/large_objects.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/subscription.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/types.h"
#include "sql/system/access/access.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/collations.h"
#include "sql/system/extensions.h"
#include "sql/system/publications.h"
#include "sql/system/routines.h"
#include "sql/system/session_lists.h"
#include "sql/system/statistics_objects.h"
#include "sql/system/system_tables.h"
#include "sql/system/text_search.h"

namespace quorate::sql::system {
namespace {

// Called for every object, with or without a comment.
using CommentVisitor =
    std::function<void(Oid object, Oid catalog, ColumnId column, const std::string& comment)>;

void visit_comments(const TableDescriptor& t, const CommentVisitor& visit) {
  if (t.composite)
    visit(row_type_of(t.oid), kTypeClass, 0, t.comment);
  else
    visit(t.oid, kRelationClass, 0, t.comment);
  for (const auto& g : t.triggers) visit(g.oid, kTriggerClass, 0, g.comment);
  for (const auto& p : t.row_security.policies) visit(p.oid, kPolicyClass, 0, p.comment);
  for (const auto& c : t.columns)
    if (!c.dropped) visit(t.oid, kRelationClass, c.id, c.comment);
  for (const auto& i : t.indexes) {
    visit(i.oid, kRelationClass, 0, i.comment);
    visit(i.oid, kConstraintClass, 0, i.constraint_comment);
  }
  for (const auto& c : t.checks) visit(c.oid, kConstraintClass, 0, c.comment);
  for (const auto& k : t.foreign_keys) visit(k.oid, kConstraintClass, 0, k.comment);
}

// Of all but tables and sequences.
void visit_other_comments(const CatalogSnapshot& catalog, Oid database,
                          const CommentVisitor& visit) {
  for (const InstalledExtension& e : installed_extensions(catalog, database))
    visit(e.oid, kExtensionClass, 0, e.comment);
  for (const auto* s : catalog.schemas(database)) visit(s->oid, kNamespaceClass, 0, s->comment);
  for (const auto& s : subscriptions_in(catalog, database))
    visit(s->oid, kSubscriptionClass, 0, s->comment);
  for (const TypePtr& t : enums_and_domains(catalog, database)) {
    visit(t->oid, kTypeClass, 0, t->comment);
    for (const auto& c : t->checks) visit(c.oid, kConstraintClass, 0, c.comment);
  }
  for (const TablePtr& t : catalog.tables(database))
    for (const auto& s : t->hints.statistics) visit(s.oid, kStatisticsClass, 0, s.comment);
  for (const PublicationPtr& p : publications_in(catalog, database))
    visit(p->oid, kPublicationClass, 0, p->comment);
  for (const auto& r : routines_in(catalog, database, 0))
    visit(r->oid, catalog_of(r), 0, r->comment);
  for (const CollationPtr& d : collations_in(catalog, database))
    visit(d->oid, kCollationClass, 0, d->comment);
  visit_search_objects(catalog, database, [&](Oid object, Oid in, const std::string& comment) {
    visit(object, in, 0, comment);
  });
}

void visit_comments(const CatalogSnapshot& catalog, Oid database, const CommentVisitor& visit) {
  visit_other_comments(catalog, database, visit);
  for (const auto& t : catalog.tables(database)) visit_comments(*t, visit);
  for (const auto& s : catalog.sequences(database)) visit(s->oid, kRelationClass, 0, s->comment);
}

// `catalog` 0: any.
Datum find_comment(const CatalogView& view, Oid object, Oid catalog, int64_t column) {
  Datum out = null();
  const CommentVisitor match = [&](Oid o, Oid c, ColumnId id, const std::string& comment) {
    if (o == object && (c == catalog || catalog == 0) && id == column && !comment.empty())
      out = text(comment);
  };
  TablePtr t = view.catalog().table(is_user_type(object) ? defining_object(object) : object);
  if (!t) t = view.table_of_part(object);
  if (t)
    visit_comments(*t, match);
  else if (const SequencePtr s = view.catalog().sequence(object))
    match(s->oid, kRelationClass, 0, s->comment);
  else if (column == 0)
    visit_other_comments(view.catalog(), view.database(), match);
  return out;
}

}  // namespace

void fill_description(const Source& s, Rows* out) {
  visit_comments(s.catalog, s.database,
                 [&](Oid object, Oid catalog, ColumnId column, const std::string& comment) {
                   if (!comment.empty())
                     out->add({num(object), num(catalog), num(column), text(comment)});
                 });
}

runtime::Task<Status> add_large_object_comments(SystemTableContext context, Rows* out) {
  if (context.session == nullptr) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto comments, co_await context.session->large_object_comments());
  for (const auto& [object, comment] : comments)
    out->add({num(object), num(kLargeObjectClass), num(0), text(comment)});
  co_return Status();
}

void fill_shared_description(const Source& s, Rows* out) {
  for (const RolePtr& r : all_roles(s.catalog))
    if (!r->comment.empty()) out->add({num(r->oid), num(kRoleClass), text(r->comment)});
  for (const DatabaseDescriptor* d : s.catalog.databases())
    if (!d->comment.empty()) out->add({num(d->oid), num(kDatabaseClass), text(d->comment)});
  for (const TablespacePtr& t : all_tablespaces(s.catalog))
    if (!t->comment.empty()) out->add({num(t->oid), num(kTablespaceClass), text(t->comment)});
}

namespace {

Result<Datum> object_description(const CatalogReader& r, Args args) {
  const auto object = static_cast<Oid>(args[0].as_int());
  if (args.size() == 1) return find_comment(r.view(), object, 0, 0);
  const SystemTable* catalog = system_tables().find("pg_catalog", args[1].as_bytes());
  return catalog != nullptr ? find_comment(r.view(), object, catalog->oid(), 0) : null();
}

Result<Datum> column_description(const CatalogReader& r, Args args) {
  return find_comment(r.view(), static_cast<Oid>(args[0].as_int()), kRelationClass,
                      args[1].as_int());
}

Result<Datum> shared_description(const CatalogReader& r, Args args) {
  const RolePtr role = find_role(r.view().catalog(), static_cast<Oid>(args[0].as_int()));
  if (role && args[1].as_bytes() == "pg_authid" && !role->comment.empty())
    return text(role->comment);
  const TablespacePtr space = find_tablespace(r.view().catalog(), oid_of(args[0]));
  if (space && args[1].as_bytes() == "pg_tablespace" && !space->comment.empty())
    return text(space->comment);
  for (const DatabaseDescriptor* d : r.view().catalog().databases())
    if (d->oid == args[0].as_int() && args[1].as_bytes() == "pg_database" && !d->comment.empty())
      return text(d->comment);
  return null();
}

constexpr FunctionInfo kCommentFunctions[] = {
    // clang-format off
    catalog_function<column_description>(1216, "col_description", oid::kText, {oid::kOid, oid::kInt4}),
    catalog_function<object_description>(1348, "obj_description", oid::kText, {oid::kOid}),
    catalog_function<shared_description>(1993, "shobj_description", oid::kText, {oid::kOid, oid::kName}),
    // clang-format on
};

}  // namespace

Result<Datum> comment_in_catalog(EvalContext& context, std::span<const Datum> args) {
  return call_with_catalog<object_description>(context, args);
}

std::span<const FunctionInfo> comment_functions() { return kCommentFunctions; }

}  // namespace quorate::sql::system
