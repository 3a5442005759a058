#include "backup/restore/counterparts.h"

#include "backup/restore/renumbered_descriptors.h"
#include "sql/analyze/normal/sameness.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/text_search.h"
#include "sql/catalog/types.h"

namespace quorate::backup {

using sql::Oid;

namespace {

// Without it an object would keep its OID, and so seem to be itself in the backup's own cluster.
constexpr Oid kNoCounterpart = 2;

bool same_type(sql::Type saved, sql::Type here, const Renumbering& numbers) {
  return numbers(saved.oid) == here.oid && saved.typmod == here.typmod;
}

// Release 0.2 spelled expressions otherwise. `row`: what they are written over.
bool same_expression(const std::string& renumbered, const std::string& here,
                     const sql::TableDescriptor& row, const sql::CatalogData& present, Oid schema) {
  if (renumbered == here) return true;
  const sql::SchemaDescriptor* home = present.schema(schema);
  if (home == nullptr) return false;
  const std::vector<std::string> no_path;
  const sql::CatalogTypeScope types(&present, home->database, no_path);
  return sql::normal::same_stored(renumbered, here, row,
                                  sql::CatalogPtr(sql::CatalogPtr(), &present));
}

bool relation_fits(const sql::TableDescriptor& saved, const sql::TableDescriptor& here,
                   const Renumbering& numbers) {
  const auto same = [&](const sql::ColumnDescriptor& a, const sql::ColumnDescriptor& b) {
    return a.id == b.id && a.dropped == b.dropped &&
           (a.dropped || (a.name == b.name && numbers.collation(a.collation) == b.collation &&
                          same_type(a.type, b.type, numbers)));
  };
  // A view's GROUP BY may rely on it.
  const sql::IndexDescriptor *old_key = saved.primary_key(), *key = here.primary_key();
  if (old_key != nullptr && (key == nullptr || key->deferrable != old_key->deferrable ||
                             encode(key->columns) != encode(old_key->columns)))
    return false;
  return saved.composite == here.composite &&
         std::ranges::mismatch(saved.columns, here.columns, same).in1 == saved.columns.end();
}

bool type_fits(const sql::TypeDescriptor& saved, const sql::TypeDescriptor& here,
               const sql::CatalogData& present, const Renumbering& numbers) {
  const auto key_and_name = [](const sql::EnumLabel& l) { return std::tie(l.key, l.name); };
  if (sql::is_user_multirange(saved.oid))
    return (numbers(saved.oid & ~sql::kMultirangeBit) | sql::kMultirangeBit) == here.oid;
  if (sql::is_enum(saved.oid))
    return std::ranges::includes(here.labels, saved.labels, {}, key_and_name, key_and_name);
  std::set<std::string> proved;
  for (const sql::CheckDescriptor& check : saved.checks)
    if (check.validated) proved.insert(numbers.expression(check.expression_sql));
  if (numbers.collation(saved.domain_collation) != here.domain_collation) return false;
  return same_type(saved.base, here.base, numbers) && (saved.not_null || !here.not_null) &&
         std::ranges::all_of(here.checks, [&](const sql::CheckDescriptor& check) {
           return !check.validated || std::ranges::any_of(proved, [&](const std::string& old) {
             return same_expression(old, check.expression_sql, *sql::domain_row(here.base), present,
                                    here.parent);
           });
         });
}

bool same_body(const sql::RoutineDescriptor& saved, const sql::RoutineDescriptor& here) {
  return saved.body == here.body && saved.strict == here.strict && saved.settings == here.settings;
}

bool routine_fits(const sql::RoutineDescriptor& saved, const sql::RoutineDescriptor& here,
                  const sql::CatalogData& present, const Renumbering& numbers) {
  const bool immutable = saved.volatility == 'i';
  const auto same = [&](const sql::RoutineParameter& a, const sql::RoutineParameter& b) {
    const bool has_default = immutable ? same_expression(numbers.expression(a.default_sql),
                                                         b.default_sql, {}, present, here.parent)
                                       : !b.default_sql.empty();
    return numbers(a.type) == b.type && a.mode == b.mode && (a.name.empty() || a.name == b.name) &&
           (a.default_sql.empty() || has_default);
  };
  if (saved.is_class() && numbers(saved.implementation) != here.implementation) return false;
  if (immutable && (here.volatility != 'i' || !same_body(saved, here))) return false;
  // Nor may the routines have changed that a bound body calls.
  const auto is_used_here = [&](Oid on) {
    return std::ranges::count(here.depends_on, numbers(on));
  };
  return (!immutable || std::ranges::all_of(saved.depends_on, is_used_here)) &&
         saved.routine_kind == here.routine_kind && numbers(saved.result) == here.result &&
         saved.returns_set == here.returns_set &&
         std::ranges::equal(saved.parameters, here.parameters, same);
}

// Else whoever may create the name could have code run by the users of a restored table.
bool owner_fits(const sql::CatalogData& saved, const sql::CatalogData& present, Oid object,
                Oid here) {
  const sql::TablePtr table = saved.table(object);
  const bool runs_code =
      table ? !table->composite : sql::is_domain(object) || sql::find_routine(saved, object);
  if (!runs_code) return true;
  const Oid before = sql::find_securable(saved, object)->ownership.owner;
  const sql::RolePtr now =
      sql::find_role(present, sql::find_securable(present, here)->ownership.owner);
  return now != nullptr && (now->superuser || now->name == sql::role_name(saved, before));
}

// A quoted body finds neither a copy nor a counterpart in another schema.
bool fits_under_its_name(const sql::CatalogData& saved, const sql::CatalogData& present,
                         const RestorePlan& plan, const sql::RoutineDescriptor& callee) {
  const sql::SchemaDescriptor& old = *saved.schema(callee.parent);
  if (plan.copied.contains(callee.oid)) return plan.schema_name(old) == old.name;
  const sql::SchemaDescriptor* schema = present.schema(plan.selection.target, old.name);
  return namesake(saved, present, callee.oid, schema, plan.numbers) == plan.numbers(callee.oid) &&
         fits(saved, present, callee.oid, plan.numbers);
}

// Each as it is written, and in lower case.
std::set<std::string> words_before_parentheses(std::string_view body) {
  std::set<std::string> out;
  std::string word, lower;
  bool ended = false;
  for (const char c : body) {
    const auto byte = static_cast<uint8_t>(c);
    if (c == '(') out.insert({word, lower});
    const bool letter = std::isalnum(byte) || c == '_' || byte >= 0x80;
    if (letter ? ended : c != '"' && !std::isspace(byte)) word = lower = "";
    ended = !letter;
    if (!letter) continue;
    word += c;
    lower += static_cast<char>(std::tolower(byte));
  }
  return out;
}

}  // namespace

ObjectHeading heading_of(const sql::CatalogData& catalog, Oid object) {
  if (const sql::TablePtr t = catalog.table(object))
    return {t->schema, t->composite ? "type" : t->noun(), t->name};
  if (const sql::SequencePtr s = catalog.sequence(object)) return {s->schema, "sequence", s->name};
  const sql::ObjectPtr o = catalog.object(object);
  if (o == nullptr) return {};
  if (const auto d = sql::object_as<sql::SearchDescriptor>(o))
    return {o->parent, d->noun(), o->name};
  const sql::RoutinePtr routine = sql::object_as<sql::RoutineDescriptor>(o);
  return {o->parent,
          routine                                    ? routine->noun()
          : o->kind() == sql::ObjectKind::kType      ? "type"
          : o->kind() == sql::ObjectKind::kCollation ? "collation"
          : o->kind() == sql::ObjectKind::kExtension ? "extension"
                                                     : "object",
          o->name};
}

std::vector<Oid> objects_of(const sql::CatalogData& catalog, Oid database) {
  std::vector<Oid> out;
  for (const sql::TablePtr& table : catalog.tables(database)) out.push_back(table->oid);
  for (const sql::SequencePtr& sequence : catalog.sequences(database)) out.push_back(sequence->oid);
  for (const auto& [oid, object] : catalog.objects()) {
    if (object->kind() == sql::ObjectKind::kSubscription) continue;  // no copy gets one
    const sql::SchemaDescriptor* schema = catalog.schema(object->parent);
    if ((schema != nullptr ? schema->database : object->parent) == database) out.push_back(oid);
  }
  return out;
}

Oid namesake(const sql::CatalogData& saved, const sql::CatalogData& present, Oid object,
             const sql::SchemaDescriptor* schema, const Renumbering& numbers) {
  if (schema == nullptr || sql::is_temporary_schema(schema->name)) return 0;
  const auto oid_of = [](const auto& found) { return found != nullptr ? found->oid : Oid{0}; };
  if (const auto t = saved.table(object)) return oid_of(present.table(schema->oid, t->name));
  if (const auto s = saved.sequence(object)) return oid_of(present.sequence(schema->oid, s->name));
  const sql::ObjectPtr old = saved.object(object);
  if (const auto d = sql::object_as<sql::SearchDescriptor>(old))
    return oid_of(sql::SearchNames{present, schema->database, {}}.in_schema(d->definition.type(),
                                                                            schema->oid, d->name));
  const sql::RoutinePtr routine = sql::object_as<sql::RoutineDescriptor>(old);
  for (const sql::ObjectPtr& here : present.objects(old->kind(), schema->oid, old->name)) {
    if (routine == nullptr) {
      const bool alike = std::max(object, here->oid) < sql::kDomainBits ||
                         sql::with_type_number(object, 0) == sql::with_type_number(here->oid, 0);
      return alike ? here->oid : 0;
    }
    if (std::ranges::equal(routine->input_types(),
                           sql::object_as<sql::RoutineDescriptor>(here)->input_types(), {},
                           std::cref(numbers)))
      return here->oid;
  }
  return 0;
}

bool fits(const sql::CatalogData& saved, const sql::CatalogData& present, Oid object,
          const Renumbering& numbers) {
  const Oid here = numbers(object);
  if (heading_of(present, here).parent == 0 || !owner_fits(saved, present, object, here))
    return false;
  if (const sql::TablePtr table = saved.table(object))
    return relation_fits(*table, *present.table(here), numbers);
  if (const sql::TypePtr type = sql::type_descriptor(saved, object))
    return type_fits(*type, *sql::type_descriptor(present, here), present, numbers);
  if (const auto d = sql::object_as<sql::SearchDescriptor>(saved.object(object))) {
    sql::SearchDescriptor renumbered = *d;
    renumber(numbers, &renumbered);
    return renumbered.definition ==
           sql::object_as<sql::SearchDescriptor>(present.object(here))->definition;
  }
  if (const auto d = sql::object_as<sql::CollationDescriptor>(saved.object(object)))
    return d->rules == sql::object_as<sql::CollationDescriptor>(present.object(here))->rules;
  const sql::RoutinePtr routine = sql::find_routine(saved, object);
  return routine == nullptr ||
         routine_fits(*routine, *sql::find_routine(present, here), present, numbers);
}

std::map<Oid, Oid> find_counterparts(const sql::CatalogData& saved, const sql::CatalogData& present,
                                     const RestorePlan& plan) {
  const Oid database = plan.selection.target;
  std::vector<Oid> open = objects_of(saved, plan.selection.source);
  Renumbering trial = plan.numbers;
  for (const Oid object : open) trial.set(object, kNoCounterpart);
  std::map<Oid, Oid> out;
  const auto take = [&](Oid object, Oid here) {
    if (here == 0 || trial.gives(here)) return false;
    trial.set(object, here);
    if (fits(saved, present, object, trial)) return out.emplace(object, here).second;
    trial.set(object, kNoCounterpart);
    return false;
  };
  const auto is_settled = [&](Oid object) {
    const ObjectHeading heading = heading_of(saved, object);
    const sql::SchemaDescriptor* old = saved.schema(heading.parent);
    if (old == nullptr || plan.copied.contains(object)) return true;
    if (sql::object_as<sql::ExtensionDescriptor>(saved.object(object))) {
      const sql::ObjectPtr here = sql::installed_extension(present, database, heading.name);
      return here != nullptr && take(object, here->oid);
    }
    for (const std::string& name : {old->name, plan.schema_name(*old)})
      if (take(object, namesake(saved, present, object, present.schema(database, name), trial)))
        return true;
    return false;
  };
  // An object fits only after those within it.
  while (std::erase_if(open, is_settled) > 0) continue;
  return out;
}

std::set<Oid> unfit_callees(const sql::CatalogData& saved, const sql::CatalogData& present,
                            const RestorePlan& plan, std::set<Oid> callers) {
  std::multimap<std::string, sql::RoutinePtr> by_name;
  std::vector<std::pair<sql::RoutinePtr, bool>> open;  // true: an immutable result rests on it
  std::set<std::pair<Oid, bool>> seen;
  const auto reach = [&](const sql::RoutinePtr& routine, bool immutable) {
    immutable |= routine->volatility == 'i';
    if (seen.emplace(routine->oid, immutable).second) open.emplace_back(routine, immutable);
  };
  for (const Oid object : objects_of(saved, plan.selection.source)) {
    const sql::RoutinePtr routine = sql::find_routine(saved, object);
    if (routine == nullptr || routine->is_cast()) continue;
    by_name.emplace(routine->name, routine);
    if (callers.contains(object)) reach(routine, false);
  }
  std::set<Oid> out;
  for (size_t i = 0; i < open.size(); ++i) {
    const auto [routine, immutable] = open[i];
    if (immutable && !plan.copied.contains(routine->oid)) {
      const sql::RoutinePtr here = sql::find_routine(present, plan.numbers(routine->oid));
      if (here == nullptr || !same_body(*routine, *here)) out.insert(routine->oid);
    }
    for (const Oid used : routine->depends_on)
      if (const sql::RoutinePtr r = sql::find_routine(saved, used)) reach(r, immutable);
    if (routine->bound) continue;
    for (const std::string& word : words_before_parentheses(routine->body)) {
      for (auto [at, end] = by_name.equal_range(word); at != end; ++at) {
        reach(at->second, immutable);
        if (!fits_under_its_name(saved, present, plan, *at->second)) out.insert(at->second->oid);
      }
    }
  }
  return out;
}

}  // namespace quorate::backup
