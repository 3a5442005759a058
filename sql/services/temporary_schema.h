// The session's temporary schema, and the ON COMMIT actions of its tables. Its name is in
// SessionState, since names are looked up by it.
#pragma once

#include "sql/analyze/ddl.h"

namespace quorate::sql {

class SessionContext;

class TemporarySchema {
 public:
  // Takes over the one that a session has brought from another reactor.
  explicit TemporarySchema(SessionContext& session);
  ~TemporarySchema() { release(); }
  TemporarySchema(const TemporarySchema&) = delete;

  bool exists() const;
  // Names the schema if the statement needs one.
  void claim(const Ddl& ddl);
  // The node drops it in the background.
  void release();
  // After a schema change outside a transaction.
  void note_published();

 private:
  SessionContext& s_;
};

}  // namespace quorate::sql
