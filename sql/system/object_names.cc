#include "sql/system/object_names.h"

#include "sql/catalog/subscription.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/types.h"
#include "sql/system/access/access.h"
#include "sql/system/extensions.h"
#include "sql/system/names.h"
#include "sql/system/publications.h"
#include "sql/system/routines.h"
#include "sql/system/text_search.h"
#include "sql/system/views.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::system {
namespace {

// --- operators ---

struct NamedOperator {
  Oid oid = 0, left = 0, right = 0;
};

// Without a schema: in the order of the path, but for those that earlier ones hide.
std::vector<NamedOperator> operators_called(const CatalogView& view, std::string_view schema,
                                            std::string_view name) {
  std::vector<NamedOperator> out;
  const auto add = [&](const NamedOperator& o) {
    const auto hides = [&](const NamedOperator& e) {
      return e.left == o.left && e.right == o.right;
    };
    if (std::ranges::none_of(out, hides)) out.push_back(o);
  };
  const auto add_compiled = [&](std::span<const OperatorInfo> list, Oid in) {
    for (const OperatorInfo& o : list)
      if (o.name == name && member_schema(view.catalog(), view.database(), o.oid) == in)
        add({o.oid, o.left, o.right});
  };
  for (const std::string& each : schema.empty() ? view.path() : std::vector{std::string(schema)}) {
    const std::optional<SchemaName> in = view.schema(each);
    if (!in) continue;
    add_compiled(all_operators(), in->oid);
    for (const ExtensionInfo& e : available_extensions()) add_compiled(e.operators, in->oid);
    for (const RoutinePtr& r : view.routines().find(each, name, true))
      add({r->oid, r->parameters.size() == 2 ? r->parameters[0].type : 0,
           r->parameters.back().type});
  }
  return out;
}

Result<Oid> operand_named(std::string_view text) {
  if (const auto word = split_name(text); word.ok() && word->back() == "none") return Oid{0};
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  ASSIGN_OR_RETURN(const Type type, parse_type_name(text));
  return type.oid;
}

Result<std::pair<Oid, Oid>> operands_named(std::string_view text) {
  const size_t open = text.find('('), comma = text.find(',', open);
  if (open == std::string_view::npos || !text.ends_with(')'))
    return invalid_argument(
        fmt::format("expected a {} parenthesis", open == std::string_view::npos ? "left" : "right"),
        sqlstate::kInvalidTextRepresentation);
  if (comma == std::string_view::npos)
    return invalid_argument("missing argument", sqlstate::kUndefinedParameter)
        .with_hint("Use NONE to denote the missing argument of a unary operator.");
  ASSIGN_OR_RETURN(const Oid left, operand_named(text.substr(open + 1, comma - open - 1)));
  ASSIGN_OR_RETURN(const Oid right, operand_named(text.substr(comma + 1, text.size() - comma - 2)));
  return std::pair(left, right);
}

// --- descriptions ---

std::string with_noun(std::string_view noun, std::string_view name) {
  return name.empty() ? "" : fmt::format("{} {}", noun, name);
}

std::string relation_in_words(const CatalogView& view, Oid oid, int64_t column = 0) {
  static const std::map<char, std::string_view> kNouns = {{'v', "view"},
                                                          {'m', "materialized view"},
                                                          {'i', "index"},
                                                          {'S', "sequence"},
                                                          {'c', "composite type"}};
  const std::optional<Relation> r = view.relation(oid);
  if (!r) return "";
  std::string whole =
      with_noun(kNouns.contains(r->kind) ? kNouns.at(r->kind) : "table", view.display_name(*r));
  if (column == 0) return whole;
  const ColumnDescriptor* c =
      r->table && r->index == nullptr ? r->table->column(static_cast<ColumnId>(column)) : nullptr;
  return c != nullptr ? fmt::format("column {} of {}", c->name, whole) : "";
}

template <class Parts>
std::string name_among(const Parts& parts, Oid oid) {
  for (const auto& part : parts)
    if (part.oid == oid) return part.name;
  return "";
}

std::string part_in_words(const CatalogView& view, std::string_view noun, Oid oid) {
  if (const TablePtr t = view.table_of_part(oid)) {
    const std::string name = name_among(t->indexes, oid) + name_among(t->checks, oid) +
                             name_among(t->foreign_keys, oid) + name_among(t->triggers, oid) +
                             name_among(t->row_security.policies, oid);
    return fmt::format("{} {} on {}", noun, name, relation_in_words(view, t->oid));
  }
  for (const TypePtr& t : enums_and_domains(view.catalog(), view.database()))
    if (const std::string name = name_among(t->checks, oid); !name.empty())
      return with_noun(noun, name);
  return "";
}

std::string default_or_rule_in_words(const CatalogView& view, Oid catalog, Oid oid) {
  for (const TablePtr& t : view.catalog().tables(view.database())) {
    count_work(kItemWork);
    if (catalog == kRewriteClass && t->query() && t->query()->rule == oid)
      return with_noun("rule _RETURN on", relation_in_words(view, t->oid));
    if (const ColumnId column = oid - default_oid(t->oid, 0);
        catalog == kAttrdefClass && t->column(column) != nullptr)
      return with_noun("default value for", relation_in_words(view, t->oid, column));
  }
  return "";
}

}  // namespace

Result<Oid> operator_named(const CatalogView& view, const std::vector<std::string>& parts,
                           std::string_view text, bool signature) {
  std::vector<NamedOperator> found =
      operators_called(view, parts.size() > 1 ? parts[parts.size() - 2] : "", parts.back());
  if (signature) {
    ASSIGN_OR_RETURN(const auto operands, operands_named(text));
    std::erase_if(found,
                  [&](const NamedOperator& o) { return std::pair(o.left, o.right) != operands; });
  }
  if (found.size() == 1) return found[0].oid;
  constexpr size_t kShownMax = 1024;
  const std::string shown(text.size() > kShownMax ? parts.back() : text);
  if (found.empty())
    return not_found("operator does not exist: " + shown, sqlstate::kUndefinedFunction);
  return invalid_argument("more than one operator named " + shown, sqlstate::kAmbiguousFunction);
}

std::string name_of_operator(const CatalogView& view, Oid oid, bool signature) {
  const OperatorInfo* compiled = find_operator(oid);
  const RoutinePtr own = find_routine(view.catalog(), oid);
  if (compiled == nullptr && !own) return "";
  std::string name(own ? own->name : compiled->name);
  const std::string_view schema =
      view.schema_name(own ? own->parent : member_schema(view.catalog(), view.database(), oid));
  const std::vector<NamedOperator> there = operators_called(view, schema, name),
                                   visible = operators_called(view, "", name);
  const auto o = std::ranges::find(there, oid, &NamedOperator::oid);
  if (o == there.end()) return "";
  if (std::ranges::count(visible, oid, &NamedOperator::oid) == 0 ||
      (!signature && visible.size() > 1))
    name = quoted_identifier(schema) + "." + name;
  if (!signature) return name;
  return fmt::format("{}({},{})", name, o->left == 0 ? "NONE" : format_type(o->left),
                     format_type(o->right));
}

Result<std::string> describe_object(const CatalogReader& r, Oid catalog, Oid object,
                                    int64_t column) {
  const CatalogView& view = r.view();
  switch (catalog) {
    case 0:
      return std::string();
    case kNamespaceClass:
      return with_noun("schema", view.schema_name(object));
    case kConfigurationClass:
    case kDictionaryClass: {
      const Oid type = catalog == kConfigurationClass ? oid::kRegconfig : oid::kRegdictionary;
      return with_noun(search::noun_of(type), r.name_of(type, object));
    }
    case kProcClass:
      return with_noun("function", r.name_of(oid::kRegprocedure, object));
    case kUserOperatorClass:
      return with_noun("operator", name_of_operator(view, object, true));
    case kRelationClass:
      return relation_in_words(view, object, column);
    case kTypeClass:
      return with_noun("type", find_type(object) != nullptr ? format_type(object) : "");
    case kConstraintClass:
      return part_in_words(view, "constraint", object);
    case kTriggerClass:
      return part_in_words(view, "trigger", object);
    case kPublicationClass:
    case kPublishedTableClass:
    case kPublishedSchemaClass:
      return publication_in_words(r, object);
    case kPolicyClass:
      return part_in_words(view, "policy", object);
    case kAttrdefClass:
    case kRewriteClass:
      return default_or_rule_in_words(view, catalog, object);
    case kRoleClass:
      return with_noun("role",
                       find_role(view.catalog(), object) ? role_name(view.catalog(), object) : "");
    case kSubscriptionClass: {
      const auto found = object_as<SubscriptionDescriptor>(view.catalog().object(object));
      return with_noun("subscription", found ? found->name : "");
    }
    case kTablespaceClass: {
      const TablespacePtr space = find_tablespace(view.catalog(), object);
      return with_noun("tablespace", space ? space->name : "");
    }
    case kDatabaseClass:
      for (const DatabaseDescriptor* d : view.catalog().databases())
        if (d->oid == object) return with_noun("database", d->name);
      return std::string();
    case kExtensionClass:
      for (const InstalledExtension& e : installed_extensions(view.catalog(), view.database()))
        if (e.oid == object) return with_noun("extension", e.info->name);
      return std::string();
    default:
      if (const ObjectPtr o = view.catalog().object(object))
        return o->description(quoted_identifier(o->name));
      return unimplemented(fmt::format("pg_describe_object() of an object of catalog {}", catalog));
  }
}

}  // namespace quorate::sql::system
