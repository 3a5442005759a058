// GRANT, REVOKE, ALTER and COMMENT on large objects, and the statements on roles that concern them.
#include "sql/commands/large_object.h"

#include "sql/analyze/large_object.h"
#include "sql/commands/handlers.h"
#include "sql/exec/routines.h"
#include "sql/schema/access/access.h"
#include "sql/services/large_objects/access.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

using large_objects::Header;

Status change_large_object(const CommandContext& call, const LargeObjectOrder& order, Oid oid) {
  SessionContext& session = call.session;
  large_objects::Access access(call.services);
  ASSIGN_OR_RETURN(Header object, access.lock(oid));
  const CatalogPtr catalog = session.present();
  if (order.kind == LargeObjectOrder::Kind::kPrivileges) {
    DdlContext c = session.ddl_context();
    ASSIGN_OR_RETURN(object.ownership, ownership_after(*catalog, c, order.change,
                                                       large_objects::securable_of(object)));
    for (const Status& warning : c.notices) session.notice(call.sink, "WARNING", warning);
  } else if (order.kind == LargeObjectOrder::Kind::kComment) {
    RETURN_IF_ERROR(access.require_owner(object));
    RETURN_IF_ERROR(access.store().set_comment(oid, order.comment));
  } else if (object.ownership.owner != order.owner) {
    if (!session.rights().acts_as(object.ownership.owner))
      return denied(fmt::format("must be owner of large object {}", oid));
    RETURN_IF_ERROR(require_role_member(*catalog, session.ddl_context(), order.owner));
    object.ownership = handed_over(std::move(object.ownership), order.owner);
  }
  return access.store().put(object);
}

Task<Status> change_each_large_object(CommandContext call, const LargeObjectOrder* order) {
  for (const Oid oid : order->change.objects)
    CO_RETURN_IF_ERROR(change_large_object(call, *order, oid));
  co_return Status();
}

bool is_in_acl(const Header& object, Oid role) {
  return object.ownership.acl && std::ranges::any_of(*object.ownership.acl, [role](const Grant& g) {
           return g.grantee == role || g.grantor == role;
         });
}

// Locks each object that names one of the roles, and lets `change` write it.
Status change_objects_of(const CommandContext& call, const std::vector<Oid>& roles,
                         const std::function<Status(large_objects::Store&, Header)>& change) {
  large_objects::Access access(call.services);
  ASSIGN_OR_RETURN(const bool there, access.open());
  if (!there) return {};
  call.session.block.begin_statement();
  return access.store().for_each([&](const Header& seen) -> Status {
    if (std::ranges::none_of(
            roles, [&](Oid role) { return seen.ownership.owner == role || is_in_acl(seen, role); }))
      return {};
    const NewestRows inner_statements(call.session.transaction.txn.get());
    Result<Header> object = access.lock(seen.oid);
    if (object.status().sqlstate() == sqlstate::kUndefinedObject) return {};
    RETURN_IF_ERROR(object.status());
    return change(access.store(), std::move(*object));
  });
}

// The detail of DROP ROLE's error; empty if no large object names the role.
Result<std::string> large_objects_naming(SessionContext& session, const CatalogPtr& catalog,
                                         Oid role) {
  constexpr size_t kLinesMax = 100;
  std::string here, elsewhere;
  for (const DatabaseDescriptor* database : catalog->databases()) {
    const LargeObjectTables tables = large_object_tables(*catalog, database->oid);
    if (!tables) continue;
    // The session's own transaction would conflict with every writer of a large object.
    const bool own = database->oid == session.state.database;
    std::unique_ptr<txn::Transaction> reader;
    if (!own || !session.transaction.txn->has_writes())
      reader = session.node.client.begin({.read_only = true});
    txn::Transaction* const txn = reader ? reader.get() : session.transaction.txn.get();
    txn->set_cancel(session.cancel);
    txn->begin_statement();
    size_t count = 0;
    RETURN_IF_ERROR(large_objects::Store(txn, tables, catalog).for_each([&](const Header& object) {
      const bool owns = object.ownership.owner == role;
      if ((owns || is_in_acl(object, role)) && ++count <= kLinesMax && own)
        here +=
            fmt::format("{} large object {}\n", owns ? "owner of" : "privileges for", object.oid);
      return Status();
    }));
    if (own && count > kLinesMax) here += fmt::format("and {} other objects\n", count - kLinesMax);
    if (!own && count > 0)
      elsewhere += fmt::format("{} {} in database {}\n", count, count == 1 ? "object" : "objects",
                               database->name);
  }
  here += elsewhere;
  if (!here.empty()) here.pop_back();
  return here;
}

Status check_no_large_objects_of(SessionContext& session, const CatalogPtr& catalog,
                                 const DropRoles& drop) {
  for (const std::string& name : drop.names) {
    const RolePtr role = find_role(*catalog, name);
    if (role == nullptr) continue;
    ASSIGN_OR_RETURN(std::string detail, large_objects_naming(session, catalog, role->oid));
    if (!detail.empty())
      return invalid_argument(
                 "role \"" + name + "\" cannot be dropped because some objects depend on it",
                 sqlstate::kDependentObjectsStillExist)
          .with_detail(std::move(detail));
  }
  return {};
}

Task<Status> follow_roles_on_fiber(CommandContext call, const AccessStatement* s,
                                   CatalogPtr before) {
  if (const auto* drop = std::get_if<DropRoles>(&s->body))
    co_return check_no_large_objects_of(call.session, before, *drop);
  if (const auto* reassign = std::get_if<ReassignOwned>(&s->body))
    co_return change_objects_of(
        call, reassign->roles, [&](large_objects::Store& store, Header object) {
          if (std::ranges::count(reassign->roles, object.ownership.owner) == 0) return Status();
          object.ownership = handed_over(std::move(object.ownership), reassign->owner);
          return store.put(object);
        });
  const std::vector<Oid>& roles = std::get<DropOwned>(s->body).roles;
  co_return change_objects_of(
      call, roles, [&](large_objects::Store& store, Header object) -> Status {
        if (std::ranges::count(roles, object.ownership.owner) > 0) return store.remove(object);
        for (const Oid role : roles)
          RETURN_IF_ERROR(
              revoke_all_from(*before, call.session.state.database, role, &object.ownership));
        return store.put(object);
      });
}

}  // namespace

Task<Status> change_large_objects(CommandContext call, const LargeObjectStatement* s) {
  CO_RETURN_IF_ERROR(co_await call.session.block.need_txn());
  Task<Status> changing = on_fiber(change_each_large_object(call, s->order.get()));
  CO_RETURN_IF_ERROR(co_await changing);
  call.session.block.end_statement();
  co_return co_await call.finish();
}

bool concerns_large_objects(const CatalogSnapshot& catalog, const Ddl& ddl) {
  const auto* change = std::get_if<AccessChange>(&ddl);
  if (change == nullptr) return false;
  const AccessStatement::Body& body = change->statement->body;
  if (!std::holds_alternative<DropRoles>(body) && !std::holds_alternative<ReassignOwned>(body) &&
      !std::holds_alternative<DropOwned>(body))
    return false;
  return std::ranges::any_of(catalog.databases(), [&](const DatabaseDescriptor* database) {
    return static_cast<bool>(large_object_tables(catalog, database->oid));
  });
}

Task<Status> follow_in_large_objects(CommandContext call, const Ddl* ddl, CatalogPtr before) {
  const AccessStatement* const statement = std::get<AccessChange>(*ddl).statement.get();
  CO_RETURN_IF_ERROR(co_await call.session.versions.need_catalog());
  Task<Status> following = on_fiber(follow_roles_on_fiber(call, statement, std::move(before)));
  co_return co_await following;
}

}  // namespace quorate::sql::commands
