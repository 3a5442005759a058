// GRANT and REVOKE on objects, and default privileges.
#include <algorithm>
#include <bit>

#include "sql/catalog/language.h"
#include "sql/schema/access/steps.h"

namespace quorate::sql {
namespace access_steps {
namespace {

// Changes an ACL of an object with that owner.
struct AclEditor {
  const CatalogSnapshot& data;
  Oid database, owner;
  Acl outer;  // for a column: its table's

  uint32_t options_of(const Acl& acl, Oid role) const {
    const Rights rights(data, database, role);
    return rights.acts_as(owner) ? ~0u : rights.held(acl, true) | rights.held(outer, true);
  }

  // Also revokes what was granted under an option that is lost.
  Status revoke(Acl* acl, const Grant& first, bool cascade) const {
    for (std::vector<Grant> work{first}; !work.empty();) {
      const Grant taken = work.back();
      work.pop_back();
      uint32_t lost = 0;
      for (Grant& g : *acl) {
        if (g.grantee != taken.grantee || g.grantor != taken.grantor) continue;
        lost = g.grant_options & taken.grant_options;
        g.privileges &= ~taken.privileges;
        g.grant_options &= ~lost;
      }
      if (lost != 0) lost &= ~options_of(*acl, taken.grantee);
      for (const Grant& g : *acl)
        if (g.grantor == taken.grantee && (g.privileges & lost))
          work.push_back({g.grantee, g.grantor, lost, lost});
      if (!work.empty() && !cascade)
        return ddl_error(sqlstate::kDependentObjectsStillExist, "dependent privileges exist")
            .with_hint("Use CASCADE to revoke them too.");
    }
    std::erase_if(*acl, [](const Grant& g) { return g.privileges == 0; });
    return {};
  }

  Status revoke_from(Acl* acl, Oid role) const {
    for (const Grant& g : Acl(*acl))
      if (g.grantee == role) RETURN_IF_ERROR(revoke(acl, g, true));
    return {};
  }

  Status remove_role(Acl* acl, Oid role) const {
    Status done = revoke_from(acl, role);
    std::erase_if(*acl, [&](const Grant& g) { return g.grantor == role; });
    return done;
  }

  Status apply(Acl* acl, const GrantPrivileges& s, Oid grantor, uint32_t bits) const {
    for (Oid grantee : s.grantees) {
      if (!s.grant) {
        RETURN_IF_ERROR(revoke(acl, {grantee, grantor, s.option ? 0 : bits, bits}, s.cascade));
        continue;
      }
      if (s.option && grantor != owner) {
        Acl without = *acl;
        RETURN_IF_ERROR(revoke_from(&without, grantee));
        if (bits & ~options_of(without, grantor))
          return ddl_error(sqlstate::kInvalidGrantOperation,
                           "grant options cannot be granted back to your own grantor");
      }
      add_grant(acl, {grantee, grantor, bits, s.option ? bits : 0});
    }
    return {};
  }

  // Of the roles that the current one acts as, that with most of the wanted options.
  std::pair<Oid, uint32_t> best_grantor(const Acl& acl, const Rights& rights,
                                        uint32_t wanted) const {
    if (rights.superuser()) return {owner, wanted};
    std::pair<Oid, uint32_t> best{rights.role(), 0};
    for (Oid role : rights.roles()) {
      uint32_t options = role == owner ? wanted : 0;
      for (const Acl* list : {&acl, &outer})
        for (const Grant& g : *list)
          if (g.grantee == role) options |= g.grant_options & wanted;
      if (std::popcount(options) > std::popcount(best.second)) best = {role, options};
    }
    return best;
  }
};

void warn_of_rest(DdlContext& c, const GrantPrivileges& s, uint32_t done, bool complete,
                  const std::string& object) {
  if (done != 0 && complete) return;
  notice(&c,
         std::string(done == 0 ? "no" : "not all") + " privileges " +
             (s.grant ? "were granted" : "could be revoked") + " for " + object,
         s.grant ? sqlstate::kPrivilegeNotGranted : sqlstate::kPrivilegeNotRevoked);
}

Status grant_on_columns(CatalogWriter& w, DdlContext& c, const GrantPrivileges& s,
                        const Securable& object) {
  TableDescriptor t = *w.data().table(object.oid);
  const Rights rights = rights_in(w.data(), c);
  const AclEditor editor{w.data(), c.database, t.ownership.owner, object.acl()};
  const auto describe = [&](const std::string& name) {
    return "column \"" + name + "\" of relation \"" + t.name + "\"";
  };
  for (const auto& [name, bits] : s.columns)
    if (t.column(std::string_view(name)) == nullptr)
      return ddl_error(sqlstate::kUndefinedColumn, describe(name) + " does not exist");
  for (ColumnDescriptor& column : t.columns) {
    const bool named = !column.dropped && s.columns.contains(column.name);
    // What is revoked on a table is revoked on its columns.
    const uint32_t wanted = (named ? s.columns.at(column.name) : 0) |
                            (s.grant ? 0 : s.privileges & privilege::kOfColumn);
    const auto [grantor, bits] = editor.best_grantor(column.acl, rights, wanted);
    if (named && bits == 0 && !(rights.held(t, column.id) & privilege::kOfColumn))
      return denied("permission denied for " + describe(column.name));
    if (named)
      warn_of_rest(c, s, bits, bits == wanted || wanted == privilege::kOfColumn,
                   describe(column.name));
    RETURN_IF_ERROR(editor.apply(&column.acl, s, grantor, bits));
  }
  return w.put(std::move(t));
}

Status grant_on(CatalogWriter& w, DdlContext& c, const GrantPrivileges& s,
                const Securable& object) {
  const uint32_t wanted = s.privileges & all_privileges(object.kind);
  if (!s.all && wanted != s.privileges) {
    if (object.kind == AclKind::kTable)
      return ddl_error(sqlstate::kInvalidGrantOperation, "invalid privilege type USAGE for table");
    notice(&c,
           "sequence \"" + object.name + "\" only supports USAGE, SELECT, and UPDATE privileges",
           sqlstate::kWarning);
  }
  if (wanted != 0) {
    ASSIGN_OR_RETURN(Ownership after, ownership_after(w.data(), c, s, object));
    RETURN_IF_ERROR(put_ownership(w, object.oid, std::move(after)));
  }
  if (object.kind == AclKind::kTable) return grant_on_columns(w, c, s, object);
  return s.columns.empty() ? Status() : unimplemented("a column privilege on a sequence");
}

Result<Oid> store_language(CatalogWriter& w, const DdlContext& c, const std::string& name) {
  ASSIGN_OR_RETURN(const BuiltinLanguage language, language_named(name));
  if (!language.trusted)
    return ddl_error(sqlstate::kWrongObjectType, "language \"" + name + "\" is not trusted")
        .with_detail(
            "GRANT and REVOKE are not allowed on untrusted languages, because only "
            "superusers can use untrusted languages.");
  if (const Oid stored = stored_language(w.data(), c.database, name)) return stored;
  LanguageDescriptor d;
  d.parent = c.database;
  d.name = name;
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  RETURN_IF_ERROR(w.put(d));
  return d.oid;
}

// An entry for all schemas replaces the built-in default; one for a schema adds to it.
Acl neutral_acl(const DefaultAcl& d, Oid role) {
  return d.schema == 0 ? default_acl(d.kind, role) : Acl();
}

}  // namespace

Status run(CatalogWriter& w, DdlContext& c, const GrantPrivileges& s) {
  std::vector<Oid> objects = s.objects;
  for (const std::string& name : s.languages) {
    ASSIGN_OR_RETURN(objects.emplace_back(), store_language(w, c, name));
  }
  for (Oid oid : objects) RETURN_IF_ERROR(grant_on(w, c, s, *find_securable(w.data(), oid)));
  return {};
}

Status revoke_all(CatalogWriter& w, const DdlContext& c, Oid object, Oid role) {
  Ownership ownership = find_securable(w.data(), object)->ownership;
  const AclEditor editor{w.data(), c.database, ownership.owner, {}};
  RETURN_IF_ERROR(revoke_all_from(w.data(), c.database, role, &ownership));
  if (const TablePtr old = w.data().table(object)) {
    TableDescriptor t = *old;
    for (ColumnDescriptor& column : t.columns)
      RETURN_IF_ERROR(editor.remove_role(&column.acl, role));
    RETURN_IF_ERROR(w.put(std::move(t)));
  }
  return put_ownership(w, object, std::move(ownership));
}

Status put_default_acls(CatalogWriter& w, RoleDescriptor role) {
  std::erase_if(role.default_acls, [&](const DefaultAcl& d) {
    return !d.applies(w.data()) || d.acl == neutral_acl(d, role.oid);
  });
  return w.put(role);
}

Status run(CatalogWriter& w, DdlContext& c, const AlterDefaultPrivileges& s) {
  for (Oid oid : s.roles) {
    RETURN_IF_ERROR(require_member(w.data(), c, oid));
    RoleDescriptor role = *find_role(w.data(), oid);
    const AclEditor editor{w.data(), c.database, oid, {}};
    for (Oid schema : s.schemas) {
      auto at = std::ranges::find_if(role.default_acls, [&](const DefaultAcl& d) {
        return d.database == c.database && d.schema == schema && d.kind == s.change.kind;
      });
      if (at == role.default_acls.end()) {
        at = role.default_acls.insert(at, DefaultAcl{0, c.database, schema, s.change.kind, {}});
        ASSIGN_OR_RETURN(at->oid, w.allocate_oid());
        at->acl = neutral_acl(*at, oid);
      }
      RETURN_IF_ERROR(editor.apply(&at->acl, s.change, oid, s.change.privileges));
      sort_acl(&at->acl);
    }
    RETURN_IF_ERROR(put_default_acls(w, std::move(role)));
  }
  return {};
}

}  // namespace access_steps

Result<Ownership> ownership_after(const CatalogSnapshot& catalog, DdlContext& c,
                                  const GrantPrivileges& s, const Securable& object) {
  const uint32_t wanted = s.privileges & all_privileges(object.kind);
  const Rights rights = rights_in(catalog, c);
  const access_steps::AclEditor editor{catalog, c.database, object.ownership.owner, {}};
  Acl acl = object.acl();
  const auto [grantor, bits] = editor.best_grantor(acl, rights, wanted);
  if (bits == 0 && rights.held(object) == 0) return denied_for(object);
  const std::string noun = object.kind == AclKind::kLargeObject ? object.noun + " " : "";
  access_steps::warn_of_rest(c, s, bits, s.all || bits == wanted, "\"" + noun + object.name + "\"");
  RETURN_IF_ERROR(editor.apply(&acl, s, grantor, bits));
  return Ownership{editor.owner, std::move(acl)};
}

Status revoke_all_from(const CatalogSnapshot& catalog, Oid database, Oid role,
                       Ownership* ownership) {
  const access_steps::AclEditor editor{catalog, database, ownership->owner, {}};
  return ownership->acl ? editor.remove_role(&*ownership->acl, role) : Status();
}

}  // namespace quorate::sql
