// One use of the large objects of a session's database, by a function or a statement. It finds or
// creates their tables, and checks privileges. It must live on a fiber, in an open transaction.
#pragma once

#include "sql/services/large_objects/store.h"
#include "sql/services/services.h"

namespace quorate::sql::large_objects {

Status no_such_object(Oid oid);  // 42704
Securable securable_of(const Header& object);

class Access {
 public:
  explicit Access(SessionServices& services) : services_(services), s_(services.session) {}

  // Each of these begins a new statement of the transaction. They fail if there is no such object.
  Result<Header> find(Oid oid);
  Result<Header> lock(Oid oid);
  // An empty object that the current role owns. OID 0: any that is free.
  Result<Header> create(Oid oid);

  // False if the database has never had a large object. If not, store() can be used.
  Result<bool> open();
  // After open(), or a call above that has succeeded.
  Store& store() { return *store_; }
  const LargeObjectTables& tables() const { return tables_; }

  // The setting lo_compat_privileges turns off these checks.
  Status require(const Header& object, uint32_t privilege) const;
  Status require_owner(const Header& object) const;

  // The object with a new stamp, for a change of its contents.
  Header restamped(Header object) const;

 private:
  Status create_tables();
  Status lock_tables(TableMode mode);
  Result<Header> lock_row(Oid oid);
  Result<Header> lock_free_row();
  bool checks_privileges() const;
  Status require_in_past(const Header& then, uint32_t privilege) const;

  SessionServices& services_;
  SessionContext& s_;
  LargeObjectTables tables_;
  std::optional<Store> store_;
};

// For pg_description, in the running statement. `oid`: of one object alone.
runtime::Task<Result<std::vector<std::pair<Oid, std::string>>>> read_comments(
    SessionContext* session, std::optional<Oid> oid);

}  // namespace quorate::sql::large_objects
