// The roles of a session: who logged in, SET SESSION AUTHORIZATION, SET ROLE, SECURITY DEFINER.
//
// The settings "session_authorization" and "role" hold the names, so that transactions undo them.
// Each value also holds the OID that its name meant when it was set, because another role may get
// that name later (safety: bound-by-oid). This class checks their changes and follows them.
#pragma once

#include <utility>

#include "sql/catalog/privileges.h"
#include "sql/settings/settings.h"

namespace quorate::sql {

// Where a session looks roles and privileges up.
class RoleCatalog {
 public:
  virtual ~RoleCatalog() = default;
  // The catalog whose roles and privileges count. Never null.
  virtual CatalogPtr present() const = 0;
  virtual Oid database_oid() const = 0;
  // Puts its schema before the name of a text search configuration. False: there is none.
  virtual bool qualify_configuration(std::string* name) const = 0;
};

// The part of the roles that outlasts a statement.
struct RoleState {
  Oid login = kPostgresRole, session = kPostgresRole, outer = kPostgresRole;
};

class SessionRoles final : public SettingGuard {
 public:
  SessionRoles(const RoleCatalog& catalog, Settings& settings, RoleState& state)
      : catalog_(catalog), settings_(settings), state_(state) {
    settings.guard = this;
  }
  SessionRoles(const SessionRoles&) = delete;

  // Also applies the settings that are stored for the role and the database.
  void log_in(const RoleDescriptor& role, const DatabaseDescriptor& database);

  Oid session() const { return state_.session; }
  // Whose privileges count. Whatever keeps a plan must keep it for this role alone.
  Oid current() const { return definer_ != 0 ? definer_ : state_.outer; }
  // The current role outside all SECURITY DEFINER routines.
  Oid outer() const { return state_.outer; }
  // Of the current role.
  Rights rights() const;
  // A foreign key's action runs as the table's owner. Give the result to end_key_action().
  Oid begin_key_action(Oid owner) {
    if (key_actions_++ == 0) cause_of_key_action_ = current();
    return std::exchange(definer_, owner);
  }
  void end_key_action(Oid before) {
    if (--key_actions_ == 0) cause_of_key_action_ = 0;
    definer_ = before;
  }
  // The role whose statement has set off the running action, and will read its errors. 0: none runs.
  Oid cause_of_key_action() const { return cause_of_key_action_; }

  // Makes a role the current one while it lives, and forbids SET ROLE. Role 0 changes nothing.
  class Switch {
   public:
    Switch(SessionRoles& roles, Oid role) : roles_(roles), before_(roles.definer_) {
      if (role != 0) roles.definer_ = role;
    }
    ~Switch() { roles_.definer_ = before_; }
    Switch(const Switch&) = delete;

   private:
    SessionRoles& roles_;
    const Oid before_;
  };

  // Runs an owner's functions for another role: a refresh or an index build. They may leave nothing
  // in the session that its later statements could run, such as a temporary view.
  class Restriction {
   public:
    Restriction(SessionRoles& roles, Oid owner) : roles_(roles), as_owner_(roles, owner) {
      ++roles.restrictions_;
    }
    ~Restriction() { --roles_.restrictions_; }

   private:
    SessionRoles& roles_;
    const Switch as_owner_;
  };
  bool restricted() const { return restrictions_ > 0; }

  Status check_setting(std::string_view name, std::string* value) override;
  void roles_changed() override;

 private:
  const RoleCatalog& catalog_;
  Settings& settings_;
  RoleState& state_;
  Oid definer_ = 0, cause_of_key_action_ = 0;
  int restrictions_ = 0, key_actions_ = 0;
  bool applying_stored_ = false;
};

}  // namespace quorate::sql
