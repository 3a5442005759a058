#include "sql/analyze/subscription.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <absl/strings/match.h>

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/options.h"
#include "sql/catalog/slot_name.h"
#include "values/types/text_io.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

class SubscriptionOptions {
 public:
  // `known`: names between blanks.
  Status read(std::span<Node* const> given, std::string_view known) {
    for (const Node* n : given) {
      const PgQuery__DefElem& d = *n->def_elem;
      const std::string name = d.defname;
      if (name.find(' ') != name.npos || known.find(' ' + name + ' ') == known.npos)
        return syntax("unrecognized subscription parameter: \"" + name + "\"");
      if (flags_.contains(name) || words_.contains(name))
        return syntax("conflicting or redundant options");
      if (name == "slot_name" || name == "synchronous_commit" || name == "lsn" ||
          name == "origin") {
        ASSIGN_OR_RETURN(words_[name], word_of(d));
      } else {
        ASSIGN_OR_RETURN(flags_[name], bool_option(d));
      }
    }
    return Status();
  }

  std::optional<bool> flag(const std::string& name) const {
    return flags_.contains(name) ? std::optional(flags_.at(name)) : std::nullopt;
  }

  // Those that are stored.
  Status give_settings(SubscriptionOrder* out) const {
    for (const std::string name : {"streaming", "two_phase"})
      if (flag(name) == true) return unimplemented("a subscription with " + name + " = true");
    out->enabled = flag("enabled");
    out->binary = flag("binary");
    out->disable_on_error = flag("disable_on_error");
    for (const auto& [name, word] : words_) {
      if (name == "lsn") {
        ASSIGN_OR_RETURN(out->skip_lsn, lsn_of(word));
      } else if (name == "origin") {  // as in PostgreSQL 16
        out->skips_replicated = absl::EqualsIgnoreCase(word, "none");
        if (!*out->skips_replicated && !absl::EqualsIgnoreCase(word, "any"))
          return invalid_argument("unrecognized origin value: \"" + word + "\"");
      } else if (name == "slot_name") {
        RETURN_IF_ERROR(check_slot_name(word));
        out->slot = word == "none" ? "" : word;
      } else {
        out->synchronous_commit = word;
      }
    }
    return Status();
  }

  Status check_not_set(const std::string& cause, const std::string& name) const {
    if (flag(name) != true) return Status();
    return syntax(cause + " and " + name + " = true are mutually exclusive options");
  }

  static Status syntax(std::string message) {
    return invalid_argument(std::move(message), sqlstate::kSyntaxError);
  }

 private:
  static Result<std::string> word_of(const PgQuery__DefElem& d) {
    const auto kind = d.arg != nullptr ? d.arg->node_case : PG_QUERY__NODE__NODE__NOT_SET;
    if (kind == PG_QUERY__NODE__NODE_STRING) return string_of(d.arg);
    if (kind == PG_QUERY__NODE__NODE_INTEGER) return std::to_string(d.arg->integer->ival);
    if (kind == PG_QUERY__NODE__NODE_TYPE_NAME && d.arg->type_name->n_names == 1)
      return string_of(d.arg->type_name->names[0]);
    return syntax(std::string(d.defname) + " requires a parameter");
  }

  static Result<uint64_t> lsn_of(const std::string& word) {
    if (word == "none") return uint64_t{0};
    ASSIGN_OR_RETURN(const Datum lsn, input_text(Type{oid::kPgLsn, -1}, word, IoContext()));
    const uint64_t number = from_big_endian(lsn.as_bytes());
    if (number == 0) return invalid_argument("invalid WAL location (LSN): " + word);
    return number;
  }

  std::map<std::string, bool> flags_;
  std::map<std::string, std::string> words_;
};

Status read_publication_names(std::span<Node* const> names, SubscriptionOrder* out) {
  std::set<std::string> seen;
  for (const Node* n : names) {
    const std::string& name = out->publications.emplace_back(string_of(n));
    if (!seen.insert(name).second)
      return invalid_argument("publication name \"" + name + "\" used more than once",
                              sqlstate::kDuplicateObject);
  }
  return Status();
}

Status read_new_subscription(const PgQuery__CreateSubscriptionStmt& s, SubscriptionOrder* out) {
  *out = {.kind = SubscriptionOrder::Kind::kCreate,
          .name = s.subname,
          .connection = s.conninfo,
          .slot = s.subname,
          .list = SubscriptionOrder::List::kSet};
  SubscriptionOptions options;
  RETURN_IF_ERROR(options.read({s.options, s.n_options},
                               " connect enabled create_slot slot_name copy_data binary streaming "
                               "synchronous_commit two_phase disable_on_error origin "));
  RETURN_IF_ERROR(options.give_settings(out));
  const bool connects = options.flag("connect").value_or(true);
  for (const char* name : {"enabled", "create_slot", "copy_data"})
    if (!connects) RETURN_IF_ERROR(options.check_not_set("connect = false", name));
  for (const std::string name : {"enabled", "create_slot"}) {
    if (out->slot != "" || !options.flag(name).value_or(connects)) continue;
    RETURN_IF_ERROR(options.check_not_set("slot_name = NONE", name));
    return SubscriptionOptions::syntax("subscription with slot_name = NONE must also set " + name +
                                       " = false");
  }
  out->refresh = connects;
  out->enabled = out->enabled.value_or(connects);
  out->create_slot = options.flag("create_slot").value_or(connects);
  out->copy_data = options.flag("copy_data").value_or(connects);
  return read_publication_names({s.publication, s.n_publication}, out);
}

Status read_altered_subscription(const PgQuery__AlterSubscriptionStmt& s, SubscriptionOrder* out) {
  using List = SubscriptionOrder::List;
  out->name = s.subname;
  std::string_view known = " copy_data refresh ";
  switch (s.kind) {
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_CONNECTION:
      out->connection = s.conninfo;
      return Status();
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_ENABLED:
      out->enabled = s.options[0]->def_elem->arg->boolean->boolval != 0;
      return Status();
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_SET_PUBLICATION:
      out->list = List::kSet;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_ADD_PUBLICATION:
      out->list = List::kAdd;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_DROP_PUBLICATION:
      out->list = List::kDrop;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_REFRESH:
      known = " copy_data ";
      out->refresh = true;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_SKIP:
      known = " lsn ";
      break;
    default:
      known = " slot_name synchronous_commit binary streaming disable_on_error origin ";
  }
  SubscriptionOptions options;
  RETURN_IF_ERROR(options.read({s.options, s.n_options}, known));
  RETURN_IF_ERROR(options.give_settings(out));
  if (out->list != List::kKeep) out->refresh = options.flag("refresh").value_or(true);
  out->copy_data = options.flag("copy_data").value_or(true);
  return read_publication_names({s.publication, s.n_publication}, out);
}

}  // namespace

Result<std::optional<SubscriptionStatement>> analyze_subscription(const ParsedStatement& parsed,
                                                                  const AnalyzeContext& context) {
  constexpr auto kObject = PG_QUERY__OBJECT_TYPE__OBJECT_SUBSCRIPTION;
  const Node& n = *parsed.node();
  SubscriptionOrder out;
  if (n.node_case == PG_QUERY__NODE__NODE_CREATE_SUBSCRIPTION_STMT) {
    RETURN_IF_ERROR(read_new_subscription(*n.create_subscription_stmt, &out));
  } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_SUBSCRIPTION_STMT) {
    RETURN_IF_ERROR(read_altered_subscription(*n.alter_subscription_stmt, &out));
  } else if (n.node_case == PG_QUERY__NODE__NODE_DROP_SUBSCRIPTION_STMT) {
    out = {SubscriptionOrder::Kind::kDrop, n.drop_subscription_stmt->subname,
           n.drop_subscription_stmt->missing_ok != 0};
  } else if (n.node_case == PG_QUERY__NODE__NODE_RENAME_STMT &&
             n.rename_stmt->rename_type == kObject) {
    out = {.name = string_of(n.rename_stmt->object), .new_name = n.rename_stmt->newname};
  } else if (n.node_case == PG_QUERY__NODE__NODE_COMMENT_STMT &&
             n.comment_stmt->objtype == kObject) {
    out = {.name = string_of(n.comment_stmt->object), .comment = text_of(n.comment_stmt->comment)};
  } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_OWNER_STMT &&
             n.alter_owner_stmt->object_type == kObject) {
    out.name = string_of(n.alter_owner_stmt->object);
    ASSIGN_OR_RETURN(out.owner, resolve_role(context, *n.alter_owner_stmt->newowner));
  } else {
    return std::optional<SubscriptionStatement>();
  }
  return std::optional(SubscriptionStatement{std::make_shared<SubscriptionOrder>(std::move(out))});
}

}  // namespace quorate::sql
