#include "sql/schema/types.h"

#include "sql/catalog/temporary_schema.h"
#include "sql/schema/collations.h"

namespace quorate::sql {
namespace {

using TypeAction = AlterType::Action;

// Keys of labels never end in a zero byte, so there is always one between two others.
Bytes initial_label_key(size_t at, size_t count) {
  Bytes key;
  for (; count > 0; count /= 255, at /= 255)
    key.insert(key.begin(), static_cast<char>(at % 255 + 1));
  return key;
}

// An empty bound is open.
Bytes label_key_between(BytesView low, BytesView high) {
  Bytes key;
  for (size_t i = 0;; ++i) {
    const int a = i < low.size() ? static_cast<unsigned char>(low[i]) : 0;
    const int b = i < high.size() ? static_cast<unsigned char>(high[i]) : 256;
    if (b - a > 1) return key + static_cast<char>(b == 256 && a > 0 ? a + 1 : (a + b) / 2);
    key += static_cast<char>(a);
    if (a != b) high = {};
  }
}

Status check_label(const std::string& label) {
  if (label.size() <= 63) return {};
  return ddl_error(sqlstate::kInvalidName, "invalid enum label \"" + label + "\"")
      .with_detail("Labels must be 63 bytes or less.");
}

Status alter_labels(CatalogWriter& w, DdlContext& c, const AlterType& s,
                    std::vector<EnumLabel>& labels) {
  RETURN_IF_ERROR(check_label(s.text));
  auto at = s.action == TypeAction::kAppendLabel
                ? labels.end()
                : std::ranges::find(labels, s.part, &EnumLabel::name);
  const bool missing = at == labels.end() && s.action != TypeAction::kAppendLabel;
  if (std::ranges::count(labels, s.text, &EnumLabel::name) > 0 &&
      !(missing && s.action == TypeAction::kRenameLabel)) {
    const std::string message = "enum label \"" + s.text + "\" already exists";
    if (!s.lenient) return ddl_error(sqlstate::kDuplicateObject, message);
    notice(&c, message + ", skipping", sqlstate::kDuplicateObject);
    return {};
  }
  if (missing)
    return ddl_error(sqlstate::kInvalidParameterValue,
                     "\"" + s.part + "\" is not an existing enum label");
  if (s.action == TypeAction::kRenameLabel) {
    at->name = s.text;
    return {};
  }
  if (s.action == TypeAction::kAddLabelAfter) ++at;
  const bool first = at == labels.begin(), last = at == labels.end();
  if (!first && !last && at->position - at[-1].position < 2) {
    int64_t position = 0;
    for (EnumLabel& l : labels) l.position = position += EnumLabel::kStep;
  }
  EnumLabel label;
  ASSIGN_OR_RETURN(label.oid, w.allocate_oid());
  label.name = s.text;
  label.key = label_key_between(first ? "" : at[-1].key, last ? "" : at->key);
  label.position = last    ? (first ? 0 : at[-1].position) + EnumLabel::kStep
                   : first ? at->position - EnumLabel::kStep
                           : (at[-1].position + at->position) / 2;
  labels.insert(at, std::move(label));
  return {};
}

Status check_constraint_name_free(const TypeDescriptor& t, const std::string& name) {
  if (std::ranges::count(t.checks, name, &CheckDescriptor::name) == 0) return {};
  return ddl_error(sqlstate::kDuplicateObject,
                   "constraint \"" + name + "\" for domain \"" + t.name + "\" already exists");
}

Status add_domain_check(CatalogWriter& w, const CheckDefinition& d, TypeDescriptor* t) {
  RETURN_IF_ERROR(check_constraint_name_free(*t, d.name));
  CheckDescriptor check{0, d.name, d.expression_sql, !d.not_valid};
  if (check.name.empty()) check.name = choose_check_name(*t, w.data());
  ASSIGN_OR_RETURN(check.oid, w.allocate_oid());
  t->checks.push_back(std::move(check));
  return {};
}

Status put_type(CatalogWriter& w, TypeDescriptor& t) {
  std::ranges::sort(t.checks, {}, &CheckDescriptor::name);
  return w.put(t);
}

Status define_domain(CatalogWriter& w, const CreateType& s, TypeDescriptor* t) {
  t->base = *s.base;
  for (Oid tried = 0; t->oid == 0 || w.data().object(t->oid); ++tried) {
    if (tried == kDomainNumbers)
      return ddl_error(sqlstate::kProgramLimitExceeded, "too many domains over one type");
    t->oid = domain_type_of(t->created + tried, t->base.oid);
  }
  RETURN_IF_ERROR(check_member_type(w.data(), t->oid, t->base.oid));
  if (is_user_type(t->base.oid)) t->depends_on.push_back(t->base.oid);
  const TypePtr below = type_descriptor(w.data(), t->base.oid);
  t->default_sql = s.default_sql.empty() && below ? below->default_sql : s.default_sql;
  t->not_null = s.not_null;
  if (!s.collation.empty()) {
    RETURN_IF_ERROR(check_collation_usable(w, s.collation));
    t->format = 3;
    t->domain_collation = s.collation;
  }
  for (const CheckDefinition& check : s.checks) RETURN_IF_ERROR(add_domain_check(w, check, t));
  return {};
}

// What all kinds of types have.
Status alter_heading(const CatalogData& data, const DdlContext& c, const AlterType& s, Oid* schema,
                     std::string* name, std::string* comment) {
  if (s.action == TypeAction::kComment) {
    *comment = s.text;
    return {};
  }
  if (s.action == TypeAction::kRename) {
    *name = s.text;
  } else {
    if (s.text.starts_with(kTemporaryAlias) || is_temporary_schema(data, *schema))
      return ddl_error(sqlstate::kFeatureNotSupported,
                       "cannot move objects into or out of temporary schemas");
    ASSIGN_OR_RETURN(const SchemaDescriptor* to, creation_schema(data, c, {"", s.text, *name}));
    if (std::exchange(*schema, to->oid) == to->oid) return {};
    if (type_in_schema(data, *schema, *name) != 0)
      return ddl_error(sqlstate::kDuplicateObject,
                       "type \"" + *name + "\" already exists in schema \"" + s.text + "\"");
  }
  if (is_composite(s.type) && data.relation_exists(*schema, *name))
    return ddl_error(sqlstate::kDuplicateTable, "relation \"" + *name + "\" already exists");
  return check_type_name_free(data, *schema, *name);
}

Result<Change> alter_domain(CatalogWriter& w, DdlContext& c, const AlterType& s,
                            TypeDescriptor& t) {
  switch (s.action) {
    case TypeAction::kSetDefault:
      t.default_sql = s.text;
      return Change();
    case TypeAction::kSetNotNull:
    case TypeAction::kDropNotNull:
      t.not_null = s.action == TypeAction::kSetNotNull;
      return t.not_null ? prove_domain(w, c, t, nullptr) : Change();
    case TypeAction::kAddCheck:
      RETURN_IF_ERROR(add_domain_check(w, {s.part, s.text, {}, s.lenient}, &t));
      return s.lenient ? Change() : prove_domain(w, c, t, &t.checks.back());
    default:
      break;
  }
  const auto check = std::ranges::find(t.checks, s.part, &CheckDescriptor::name);
  if (check == t.checks.end()) {
    const std::string message =
        "constraint \"" + s.part + "\" of domain \"" + t.name + "\" does not exist";
    if (!s.lenient) return ddl_error(sqlstate::kUndefinedObject, message);
    notice(&c, message + ", skipping");
  } else if (s.action == TypeAction::kValidateCheck) {
    check->validated = true;
    return prove_domain(w, c, t, &*check);
  } else if (s.action == TypeAction::kRename) {
    RETURN_IF_ERROR(check_constraint_name_free(t, s.text));
    check->name = s.text;
  } else if (s.action == TypeAction::kComment) {
    check->comment = s.text;
  } else {
    t.checks.erase(check);
  }
  return Change();
}

}  // namespace

Status check_type_name_free(const CatalogData& data, Oid schema, const std::string& name) {
  if (type_in_schema(data, schema, name) == 0) return {};
  return ddl_error(sqlstate::kDuplicateObject, "type \"" + name + "\" already exists");
}

Status create_type(CatalogWriter& w, DdlContext& c, const CreateType& s) {
  ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w.data(), c, s.name));
  RETURN_IF_ERROR(check_type_name_free(w.data(), schema->oid, s.name.name));
  TypeDescriptor t;
  t.parent = schema->oid;
  t.name = s.name.name;
  ASSIGN_OR_RETURN(t.created, w.allocate_oid());
  if (s.range) return create_range_type(w, c, *s.range, std::move(t));
  if (s.base) {
    RETURN_IF_ERROR(define_domain(w, s, &t));
    return put_type(w, t);
  }
  t.oid = enum_type_of(t.created);
  std::set<std::string_view> seen;
  for (const std::string& label : s.labels) {
    RETURN_IF_ERROR(check_label(label));
    if (!seen.insert(label).second)
      return ddl_error(
          sqlstate::kUniqueViolation,
          "duplicate key value violates unique constraint \"pg_enum_typid_label_index\"");
    ASSIGN_OR_RETURN(const Oid oid, w.allocate_oid());
    t.labels.push_back({oid, label, initial_label_key(t.labels.size(), s.labels.size()),
                        std::ssize(seen) * EnumLabel::kStep});
  }
  return put_type(w, t);
}

Result<Change> alter_type(CatalogWriter& w, DdlContext& c, const AlterType& s) {
  const CatalogTypeScope types(&w.data(), c.database, c.search_path);
  Change out;
  if (const TablePtr table = w.data().table(defining_object(s.type))) {
    if (!table->composite)
      return ddl_error(sqlstate::kWrongObjectType, format_type(s.type) + " is a table's row type")
          .with_hint("Use ALTER TABLE instead.");
    TableDescriptor t = *table;
    RETURN_IF_ERROR(alter_heading(w.data(), c, s, &t.schema, &t.name, &t.comment));
    RETURN_IF_ERROR(w.put(std::move(t)));
    return out;
  }
  const TypePtr old = type_descriptor(w.data(), s.type);
  if (!old) return ddl_error(sqlstate::kUndefinedObject, "the type was dropped concurrently");
  TypeDescriptor t = *old;
  if (s.action <= TypeAction::kComment && s.part.empty()) {
    RETURN_IF_ERROR(alter_heading(w.data(), c, s, &t.parent, &t.name, &t.comment));
  } else if (is_enum(s.type)) {
    RETURN_IF_ERROR(alter_labels(w, c, s, t.labels));
  } else {
    ASSIGN_OR_RETURN(out, alter_domain(w, c, s, t));
  }
  RETURN_IF_ERROR(put_type(w, t));
  return out;
}

}  // namespace quorate::sql
