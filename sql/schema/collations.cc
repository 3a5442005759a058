#include "sql/schema/collations.h"

#include "fmt/format.h"
#include "sql/analyze/ddl/collation.h"
#include "sql/catalog/collation.h"
#include "sql/schema/access/steps.h"
#include "sql/schema/changes.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/names.h"

namespace quorate::sql {
namespace {

class CollationChanger {
 public:
  CollationChanger(CatalogWriter& w, DdlContext& c, const CollationStatement& s)
      : w_(w), c_(c), s_(s), rights_(rights_in(w.data(), c)) {}

  Status run() {
    if (s_.action == Action::kCreate) return create();
    if (s_.action == Action::kDrop) return drop();
    if (s_.action == Action::kRefreshDatabase) return refresh_database();
    ASSIGN_OR_RETURN(const Oid oid, find(s_.names[0]));
    ASSIGN_OR_RETURN(CollationDescriptor d, to_change(oid));
    switch (s_.action) {
      case Action::kSetOwner:
        return change_access(w_, c_, {ChangeOwner{d.oid, s_.owner}, {s_.owner}});
      case Action::kComment:
        d.comment = s_.text;
        return w_.put(d);
      case Action::kRename:
        d.name = s_.text;
        return move(d);
      case Action::kSetSchema: {
        const Oid before = d.parent;
        ASSIGN_OR_RETURN(d.parent, schema_for({.schema = s_.text, .name = d.name}));
        return d.parent == before ? Status() : move(d);
      }
      default:
        return refresh(d.rules, &d.version) ? w_.put(d) : Status();
    }
  }

 private:
  using Action = CollationStatement::Action;

  CollationNames names() const { return {w_.data(), c_.database, c_.search_path}; }
  CollationPtr own(Oid oid) const { return object_as<CollationDescriptor>(w_.data().object(oid)); }

  Result<Oid> find(const ObjectName& name) const {
    if (const SchemaDescriptor* schema = w_.data().schema(c_.database, name.schema))
      RETURN_IF_ERROR(rights_.require(w_.data(), schema->oid, privilege::kUsage));
    else if (!name.schema.empty() && !is_system_schema(name.schema))
      return not_found("schema \"" + name.schema + "\" does not exist",
                       sqlstate::kInvalidSchemaName);
    const Oid oid = names().find(name.schema, name.name);
    if (oid == 0) return no_such_collation(display_name(name));
    return oid;
  }

  Result<CollationDescriptor> to_change(Oid oid) const {
    const CollationPtr d = own(oid);
    if (d == nullptr)
      return unimplemented("changing the built-in collation " + names().shown(oid))
          .with_hint("Create one of your own.");
    const bool as_schema_owner =
        s_.action == Action::kDrop && rights_.acts_as(w_.data().schema(d->parent)->ownership.owner);
    if (!as_schema_owner && !rights_.acts_as(d->ownership.owner))
      return denied("must be owner of collation " + d->name);
    return *d;
  }

  Result<Oid> schema_for(const ObjectName& name) const {
    ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w_.data(), c_, name));
    if (schema->temporary_on) return unimplemented("a temporary collation");
    RETURN_IF_ERROR(rights_.require(w_.data(), schema->oid, privilege::kCreate));
    return schema->oid;
  }

  // In PostgreSQL a collation of libc belongs to one encoding.
  static std::string exists_already(const CollationDescriptor& d) {
    return fmt::format(R"(collation "{}" {}already exists)", d.name,
                       d.rules.provider == CollationProvider::kIcu ? "" : "for encoding \"UTF8\" ");
  }

  Status move(const CollationDescriptor& d) {
    RETURN_IF_ERROR(rights_.require(w_.data(), d.parent, privilege::kCreate));
    const CollationPtr other = own(names().in_schema(d.parent, d.name));
    if (other == nullptr) return w_.put(d);
    return ddl_error(sqlstate::kDuplicateObject,
                     fmt::format(R"({} in schema "{}")", exists_already(*other),
                                 w_.data().schema(d.parent)->name));
  }

  Status create() {
    CollationDescriptor d;
    d.name = s_.names[0].name;
    d.rules = s_.rules;
    ASSIGN_OR_RETURN(d.parent, schema_for(s_.names[0]));
    if (s_.source) {
      ASSIGN_OR_RETURN(const Oid source, find(*s_.source));
      if (source == kDefaultCollation)
        return ddl_error(sqlstate::kInvalidObjectDefinition,
                         "collation \"default\" cannot be copied");
      d.rules = own(source) ? own(source)->rules : find_collation(source)->rules();
    }
    if (const CollationPtr other = own(names().in_schema(d.parent, d.name))) {
      if (!s_.may_skip) return ddl_error(sqlstate::kDuplicateObject, exists_already(*other));
      notice(&c_, exists_already(*other) + ", skipping", sqlstate::kDuplicateObject);
      return {};
    }
    RETURN_IF_ERROR(d.rules.check());
    d.version = s_.version.value_or(d.rules.version());
    if (std::optional<Status> warning = version_mismatch(d)) c_.notices.push_back(*warning);
    ASSIGN_OR_RETURN(d.oid, w_.allocate_oid());
    return w_.put(d);
  }

  Status drop() {
    std::vector<Oid> going;
    for (const ObjectName& name : s_.names) {
      const Result<Oid> oid = find(name);
      if (!oid.ok() && s_.may_skip && oid.status().code() == StatusCode::kNotFound) {
        const bool no_schema = oid.status().sqlstate() == sqlstate::kInvalidSchemaName;
        notice(&c_, fmt::format(R"({} "{}" does not exist, skipping)",
                                no_schema ? "schema" : "collation",
                                no_schema ? name.schema : display_name(name)));
        continue;
      }
      RETURN_IF_ERROR(oid);
      RETURN_IF_ERROR(to_change(*oid));
      going.push_back(*oid);
    }
    return drop_with_dependents(w_, c_, going, s_.cascade);
  }

  Status refresh_database() {
    const DatabaseDescriptor* old = w_.data().database(s_.text);
    if (old == nullptr)
      return ddl_error(sqlstate::kInvalidCatalogName,
                       "database \"" + s_.text + "\" does not exist");
    if (!rights_.acts_as(old->ownership.owner))
      return denied("must be owner of database " + s_.text);
    DatabaseDescriptor d = *old;
    return refresh(default_rules(d), &d.locale.version) ? w_.put(std::move(d)) : Status();
  }

  // Whether the version has changed.
  bool refresh(const CollationRules& rules, std::string* version) {
    const std::string before = std::exchange(*version, rules.version());
    notice(&c_, before == *version
                    ? "version has not changed"
                    : fmt::format("changing version from {} to {}", before, *version));
    return before != *version;
  }

  CatalogWriter& w_;
  DdlContext& c_;
  const CollationStatement& s_;
  const Rights rights_;
};

}  // namespace

Status change_collation(CatalogWriter& w, DdlContext& c, const CollationStatement& s) {
  return CollationChanger(w, c, s).run();
}

Status check_collation_usable(CatalogWriter& w, const std::string& stored_name) {
  const Oid own = stored_collation(stored_name);
  return own == 0 || w.data().object(own) != nullptr ? Status() : changed_since_analysis();
}

}  // namespace quorate::sql
