#include "sql/parse/command_tag.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {
namespace {

std::string_view transaction_tag(const PgQuery__TransactionStmt& s) {
  switch (s.kind) {
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_BEGIN:
      return "BEGIN";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_START:
      return "START TRANSACTION";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT:
      return "COMMIT";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK:
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO:
      return "ROLLBACK";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT:
      return "SAVEPOINT";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_RELEASE:
      return "RELEASE";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_PREPARE:
      return "PREPARE TRANSACTION";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT_PREPARED:
      return "COMMIT PREPARED";
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_PREPARED:
      return "ROLLBACK PREPARED";
    default:
      return "TRANSACTION";
  }
}

std::string_view drop_tag(PgQuery__ObjectType type) {
  switch (type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
      return "DROP TABLE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
      return "DROP SEQUENCE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
      return "DROP VIEW";
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
      return "DROP MATERIALIZED VIEW";
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
      return "DROP INDEX";
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
      return "DROP SCHEMA";
    case PG_QUERY__OBJECT_TYPE__OBJECT_STATISTIC_EXT:
      return "DROP STATISTICS";
    case PG_QUERY__OBJECT_TYPE__OBJECT_PUBLICATION:
      return "DROP PUBLICATION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION:
      return "DROP TEXT SEARCH CONFIGURATION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY:
      return "DROP TEXT SEARCH DICTIONARY";
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION:
      return "DROP COLLATION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TYPE:
      return "DROP TYPE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN:
      return "DROP DOMAIN";
    case PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION:
      return "DROP FUNCTION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR:
      return "DROP OPERATOR";
    case PG_QUERY__OBJECT_TYPE__OBJECT_OPCLASS:
      return "DROP OPERATOR CLASS";
    case PG_QUERY__OBJECT_TYPE__OBJECT_CAST:
      return "DROP CAST";
    case PG_QUERY__OBJECT_TYPE__OBJECT_ROUTINE:
      return "DROP ROUTINE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE:
      return "DROP PROCEDURE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE:
      return "DROP AGGREGATE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_EXTENSION:
      return "DROP EXTENSION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER:
      return "DROP TRIGGER";
    case PG_QUERY__OBJECT_TYPE__OBJECT_POLICY:
      return "DROP POLICY";
    case PG_QUERY__OBJECT_TYPE__OBJECT_RULE:
      return "DROP RULE";
    default:
      return "DROP";
  }
}

std::string_view alter_tag(PgQuery__ObjectType type) {
  switch (type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
      return "ALTER INDEX";
    case PG_QUERY__OBJECT_TYPE__OBJECT_SUBSCRIPTION:
      return "ALTER SUBSCRIPTION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR:
      return "ALTER OPERATOR";
    case PG_QUERY__OBJECT_TYPE__OBJECT_OPCLASS:
      return "ALTER OPERATOR CLASS";
    case PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION:
      return "ALTER FUNCTION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE:
      return "ALTER PROCEDURE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_ROUTINE:
      return "ALTER ROUTINE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE:
      return "ALTER AGGREGATE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER:
      return "ALTER TRIGGER";
    case PG_QUERY__OBJECT_TYPE__OBJECT_POLICY:
      return "ALTER POLICY";
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
      return "ALTER SEQUENCE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
      return "ALTER VIEW";
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
      return "ALTER MATERIALIZED VIEW";
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
      return "ALTER SCHEMA";
    case PG_QUERY__OBJECT_TYPE__OBJECT_STATISTIC_EXT:
      return "ALTER STATISTICS";
    case PG_QUERY__OBJECT_TYPE__OBJECT_PUBLICATION:
      return "ALTER PUBLICATION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION:
      return "ALTER TEXT SEARCH CONFIGURATION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY:
      return "ALTER TEXT SEARCH DICTIONARY";
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION:
      return "ALTER COLLATION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_EXTENSION:
      return "ALTER EXTENSION";
    case PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE:
      return "ALTER DATABASE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLESPACE:
      return "ALTER TABLESPACE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_LARGEOBJECT:
      return "ALTER LARGE OBJECT";
    case PG_QUERY__OBJECT_TYPE__OBJECT_ROLE:
      return "ALTER ROLE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_TYPE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_ATTRIBUTE:
      return "ALTER TYPE";
    case PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN:
    case PG_QUERY__OBJECT_TYPE__OBJECT_DOMCONSTRAINT:
      return "ALTER DOMAIN";
    default:
      return "ALTER TABLE";
  }
}

std::string_view set_tag(const PgQuery__VariableSetStmt& s) {
  return s.kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET ||
                 s.kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL
             ? "RESET"
             : "SET";
}

std::string_view discard_tag(const PgQuery__DiscardStmt& s) {
  switch (s.target) {
    case PG_QUERY__DISCARD_MODE__DISCARD_PLANS:
      return "DISCARD PLANS";
    case PG_QUERY__DISCARD_MODE__DISCARD_SEQUENCES:
      return "DISCARD SEQUENCES";
    case PG_QUERY__DISCARD_MODE__DISCARD_TEMP:
      return "DISCARD TEMP";
    default:
      return "DISCARD ALL";
  }
}

}  // namespace

std::string_view command_tag(const PgQuery__Node& n) {
  switch (n.node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
      return n.select_stmt->into_clause != nullptr ? "SELECT INTO" : "SELECT";
    case PG_QUERY__NODE__NODE_INSERT_STMT:
      return "INSERT";
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
      return "UPDATE";
    case PG_QUERY__NODE__NODE_DELETE_STMT:
      return "DELETE";
    case PG_QUERY__NODE__NODE_MERGE_STMT:
      return "MERGE";
    case PG_QUERY__NODE__NODE_TRANSACTION_STMT:
      return transaction_tag(*n.transaction_stmt);
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
      return "DECLARE CURSOR";
    case PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT:
      return n.close_portal_stmt->portalname[0] == '\0' ? "CLOSE CURSOR ALL" : "CLOSE CURSOR";
    case PG_QUERY__NODE__NODE_FETCH_STMT:
      return n.fetch_stmt->ismove ? "MOVE" : "FETCH";
    case PG_QUERY__NODE__NODE_CREATE_STMT:
      return "CREATE TABLE";
    case PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT:
      return n.create_table_as_stmt->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW
                 ? "CREATE MATERIALIZED VIEW"
                 : "CREATE TABLE AS";
    case PG_QUERY__NODE__NODE_INDEX_STMT:
      return "CREATE INDEX";
    case PG_QUERY__NODE__NODE_CREATE_SEQ_STMT:
      return "CREATE SEQUENCE";
    case PG_QUERY__NODE__NODE_ALTER_SEQ_STMT:
      return "ALTER SEQUENCE";
    case PG_QUERY__NODE__NODE_CREATE_SCHEMA_STMT:
      return "CREATE SCHEMA";
    case PG_QUERY__NODE__NODE_CREATEDB_STMT:
      return "CREATE DATABASE";
    case PG_QUERY__NODE__NODE_DROPDB_STMT:
      return "DROP DATABASE";
    case PG_QUERY__NODE__NODE_DROP_STMT:
      return drop_tag(n.drop_stmt->remove_type);
    case PG_QUERY__NODE__NODE_TRUNCATE_STMT:
      return "TRUNCATE TABLE";
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
      return alter_tag(n.alter_table_stmt->objtype);
    case PG_QUERY__NODE__NODE_RENAME_STMT: {
      const auto& r = *n.rename_stmt;
      bool part = r.rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN ||
                  r.rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_TABCONSTRAINT;
      return alter_tag(part ? r.relation_type : r.rename_type);
    }
    case PG_QUERY__NODE__NODE_COPY_STMT:
      return "COPY";
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT:
      return set_tag(*n.variable_set_stmt);
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
      return "SHOW";
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
      return discard_tag(*n.discard_stmt);
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
      return "EXPLAIN";
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
      return "PREPARE";
    case PG_QUERY__NODE__NODE_EXECUTE_STMT:
      return "EXECUTE";
    case PG_QUERY__NODE__NODE_DEALLOCATE_STMT:
      return n.deallocate_stmt->name[0] == '\0' ? "DEALLOCATE ALL" : "DEALLOCATE";
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
      return n.vacuum_stmt->is_vacuumcmd ? "VACUUM" : "ANALYZE";
    case PG_QUERY__NODE__NODE_LOCK_STMT:
      return "LOCK TABLE";
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
      return "SET CONSTRAINTS";
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
      return "CHECKPOINT";
    case PG_QUERY__NODE__NODE_REINDEX_STMT:
      return "REINDEX";
    case PG_QUERY__NODE__NODE_CLUSTER_STMT:
      return "CLUSTER";
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
      return "LISTEN";
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
      return "UNLISTEN";
    case PG_QUERY__NODE__NODE_NOTIFY_STMT:
      return "NOTIFY";
    case PG_QUERY__NODE__NODE_DO_STMT:
      return "DO";
    case PG_QUERY__NODE__NODE_CALL_STMT:
      return "CALL";
    case PG_QUERY__NODE__NODE_LOAD_STMT:
      return "LOAD";
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      return "COMMENT";
    case PG_QUERY__NODE__NODE_VIEW_STMT:
      return "CREATE VIEW";
    case PG_QUERY__NODE__NODE_RULE_STMT:
      return "CREATE RULE";
    case PG_QUERY__NODE__NODE_GRANT_STMT:
      return n.grant_stmt->is_grant ? "GRANT" : "REVOKE";
    case PG_QUERY__NODE__NODE_GRANT_ROLE_STMT:
      return n.grant_role_stmt->is_grant ? "GRANT ROLE" : "REVOKE ROLE";
    case PG_QUERY__NODE__NODE_CREATE_ROLE_STMT:
      return "CREATE ROLE";
    case PG_QUERY__NODE__NODE_ALTER_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_ROLE_SET_STMT:
      return "ALTER ROLE";
    case PG_QUERY__NODE__NODE_ALTER_DEFAULT_PRIVILEGES_STMT:
      return "ALTER DEFAULT PRIVILEGES";
    case PG_QUERY__NODE__NODE_DROP_OWNED_STMT:
      return "DROP OWNED";
    case PG_QUERY__NODE__NODE_REASSIGN_OWNED_STMT:
      return "REASSIGN OWNED";
    case PG_QUERY__NODE__NODE_DROP_ROLE_STMT:
      return "DROP ROLE";
    case PG_QUERY__NODE__NODE_CREATE_FUNCTION_STMT:
      return n.create_function_stmt->is_procedure ? "CREATE PROCEDURE" : "CREATE FUNCTION";
    case PG_QUERY__NODE__NODE_CREATE_TRIG_STMT:
      return "CREATE TRIGGER";
    case PG_QUERY__NODE__NODE_CREATE_CAST_STMT:
      return "CREATE CAST";
    case PG_QUERY__NODE__NODE_ALTER_FUNCTION_STMT:
      return alter_tag(n.alter_function_stmt->objtype);
    case PG_QUERY__NODE__NODE_CREATE_EXTENSION_STMT:
      return "CREATE EXTENSION";
    case PG_QUERY__NODE__NODE_ALTER_EXTENSION_STMT:
      return "ALTER EXTENSION";
    case PG_QUERY__NODE__NODE_ALTER_EXTENSION_CONTENTS_STMT:
      return "ALTER EXTENSION ... ADD or DROP";
    case PG_QUERY__NODE__NODE_ALTER_ENUM_STMT:
      return "ALTER TYPE";
    case PG_QUERY__NODE__NODE_ALTER_DOMAIN_STMT:
      return "ALTER DOMAIN";
    case PG_QUERY__NODE__NODE_CREATE_DOMAIN_STMT:
      return "CREATE DOMAIN";
    case PG_QUERY__NODE__NODE_CREATE_ENUM_STMT:
    case PG_QUERY__NODE__NODE_COMPOSITE_TYPE_STMT:
    case PG_QUERY__NODE__NODE_CREATE_RANGE_STMT:
      return "CREATE TYPE";
    case PG_QUERY__NODE__NODE_DEFINE_STMT:
      switch (n.define_stmt->kind) {
        case PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE:
          return "CREATE AGGREGATE";
        case PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION:
          return "CREATE COLLATION";
        case PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION:
          return "CREATE TEXT SEARCH CONFIGURATION";
        case PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY:
          return "CREATE TEXT SEARCH DICTIONARY";
        case PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR:
          return "CREATE OPERATOR";
        case PG_QUERY__OBJECT_TYPE__OBJECT_TYPE:
          return "CREATE TYPE";
        default:
          return "CREATE TEXT SEARCH";
      }
    case PG_QUERY__NODE__NODE_CREATE_OP_CLASS_STMT:
      return "CREATE OPERATOR CLASS";
    case PG_QUERY__NODE__NODE_CREATE_STATS_STMT:
      return "CREATE STATISTICS";
    case PG_QUERY__NODE__NODE_ALTER_STATS_STMT:
      return "ALTER STATISTICS";
    case PG_QUERY__NODE__NODE_CREATE_POLICY_STMT:
      return "CREATE POLICY";
    case PG_QUERY__NODE__NODE_ALTER_POLICY_STMT:
      return "ALTER POLICY";
    case PG_QUERY__NODE__NODE_ALTER_PUBLICATION_STMT:
      return "ALTER PUBLICATION";
    case PG_QUERY__NODE__NODE_CREATE_PUBLICATION_STMT:
      return "CREATE PUBLICATION";
    case PG_QUERY__NODE__NODE_CREATE_SUBSCRIPTION_STMT:
      return "CREATE SUBSCRIPTION";
    case PG_QUERY__NODE__NODE_ALTER_SUBSCRIPTION_STMT:
      return "ALTER SUBSCRIPTION";
    case PG_QUERY__NODE__NODE_DROP_SUBSCRIPTION_STMT:
      return "DROP SUBSCRIPTION";
    case PG_QUERY__NODE__NODE_CREATE_TABLE_SPACE_STMT:
      return "CREATE TABLESPACE";
    case PG_QUERY__NODE__NODE_DROP_TABLE_SPACE_STMT:
      return "DROP TABLESPACE";
    case PG_QUERY__NODE__NODE_ALTER_TABLE_SPACE_OPTIONS_STMT:
      return "ALTER TABLESPACE";
    case PG_QUERY__NODE__NODE_REFRESH_MAT_VIEW_STMT:
      return "REFRESH MATERIALIZED VIEW";
    case PG_QUERY__NODE__NODE_ALTER_COLLATION_STMT:
      return "ALTER COLLATION";
    case PG_QUERY__NODE__NODE_ALTER_DATABASE_REFRESH_COLL_STMT:
    case PG_QUERY__NODE__NODE_ALTER_DATABASE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_DATABASE_SET_STMT:
      return "ALTER DATABASE";
    case PG_QUERY__NODE__NODE_ALTER_SYSTEM_STMT:
      return "ALTER SYSTEM";
    case PG_QUERY__NODE__NODE_ALTER_TSCONFIGURATION_STMT:
      return alter_tag(PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION);
    case PG_QUERY__NODE__NODE_ALTER_TSDICTIONARY_STMT:
      return alter_tag(PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY);
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      return alter_tag(n.alter_owner_stmt->object_type);
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      return alter_tag(n.alter_object_schema_stmt->object_type);
    default:
      return "this statement";
  }
}

}  // namespace quorate::sql
