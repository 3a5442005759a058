#include "backup/restore/renumbered_descriptors.h"

#include <charconv>

#include "sql/catalog/collation.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/text_search.h"
#include "sql/catalog/types.h"

namespace quorate::backup {

using sql::Oid;

namespace {

// Renumbers each of its arguments in place. A string is a stored expression.
class FieldRenumbering {
 public:
  explicit FieldRenumbering(const Renumbering& numbers) : numbers_(numbers) {}

  template <class... Field>
  void operator()(Field&... fields) const {
    (one(fields), ...);
  }

 private:
  void one(Oid& oid) const { oid = numbers_(oid); }
  void one(sql::Type& type) const { one(type.oid); }
  void one(std::string& expression) const { expression = numbers_.expression(expression); }
  template <class T>
  void one(std::vector<T>& list) const {
    for (T& element : list) one(element);
  }
  template <class T>
  void one(std::optional<T>& field) const {
    if (field) one(*field);
  }

  void one(sql::IndexColumn& c) const {
    (*this)(c.expression_sql, c.type);
    c.collation = numbers_.collation(c.collation);
  }
  void one(sql::IndexDescriptor& i) const { (*this)(i.oid, i.columns, i.predicate_sql, i.parent); }
  void one(sql::CheckDescriptor& c) const { (*this)(c.oid, c.expression_sql); }
  void one(sql::ForeignKeyDescriptor& k) const { (*this)(k.oid, k.referenced_table, k.parent); }
  void one(sql::TriggerDescriptor& t) const {
    (*this)(t.oid, t.function, t.when_sql, t.referenced_table, t.parent);
  }
  void one(sql::PolicyDescriptor& p) const { (*this)(p.oid, p.filter, p.check); }
  void one(sql::PartitionColumn& c) const {
    (*this)(c.expression_sql, c.type, c.collation, c.operator_class);
  }
  void one(sql::PartitionKey& key) const { one(key.columns); }
  void one(sql::StatisticsHint& s) const { one(s.oid); }
  void one(sql::PublicationEntry& e) const { (*this)(e.oid, e.publication, e.filter_sql); }
  void one(sql::PublishedSchema& s) const { (*this)(s.oid, s.schema); }
  void one(sql::EnumLabel& label) const { one(label.oid); }
  void one(sql::RoutineParameter& p) const { (*this)(p.type, p.default_sql); }
  void one(sql::AggregateDefinition& a) const {
    (*this)(a.state_type, a.transition, a.final_function, a.combine);
  }
  void one(sql::TargetColumnName& name) const { one(name.table); }
  void one(sql::BoundBody& body) const { (*this)(body.names, body.target_columns); }

  // The type of a dropped column only tells how it was stored.
  void one(sql::ColumnDescriptor& c) const {
    (*this)(c.default_sql, c.generated_sql, c.owned_sequence);
    if (c.dropped) return;
    c.collation = numbers_.collation(c.collation);
    if (std::string& quoted = c.missing_sql; quoted.size() > 2)
      quoted =
          fmt::format("'{}'", numbers_.constant(c.type.oid, quoted.substr(1, quoted.size() - 2)));
    one(c.type);
  }

  void one(sql::ViewDefinition& view) const {
    (*this)(view.rule, view.grouped_keys);
    for (auto& [location, source] : view.sources) one(source.oid);
    for (auto& [location, constant] : view.constants) one(constant);
    for (auto& [object, column] : view.dependencies) one(object);
    std::ranges::sort(view.dependencies);
  }

  // docs/dev/formats.md has the kinds.
  void one(sql::ViewConstant& c) const {
    if (c.type == sql::oid::kOid) {  // the index of ON CONFLICT ON CONSTRAINT
      number_at(0, &c.text);
    } else if (c.type == sql::oid::kRegproc && c.text.starts_with(sql::kStoredRoutinePrefix)) {
      number_at(sql::kStoredRoutinePrefix.size(), &c.text);
    } else if (c.type == sql::oid::kName) {
      c.text = numbers_.collation(c.text);
    } else if (c.type == sql::oid::kText) {  // the casts of a call's arguments
      for (size_t at = 0; (at = c.text.find('=', at)) != c.text.npos;) number_at(++at, &c.text);
    } else {
      c.text = numbers_.constant(c.type, c.text);
    }
    one(c.type);
  }

  void number_at(size_t at, std::string* text) const {
    Oid saved = 0;
    const char* first = text->c_str() + at;
    const char* end = std::from_chars(first, text->c_str() + text->size(), saved).ptr;
    text->replace(at, static_cast<size_t>(end - first), std::to_string(numbers_(saved)));
  }

  const Renumbering& numbers_;
};

// Those of a list are all of the key's one column.
void renumber_bound(const Renumbering& numbers, const sql::PartitionKey& key,
                    std::vector<sql::BoundValue>* values) {
  for (size_t i = 0; i < values->size(); ++i) {
    sql::BoundValue& v = (*values)[i];
    if (v.kind != sql::BoundValue::Kind::kValue) continue;
    const Oid type = key.columns[i % key.columns.size()].type.oid;
    v.value = numbers.value(type, v.value);
    v.key = numbers.key(type, v.key);
  }
}

}  // namespace

std::vector<Oid> own_numbers(const sql::CatalogSnapshot& saved, Oid object) {
  std::vector<Oid> out{object};
  const auto add = [&](const auto& parts) {
    for (const auto& part : parts) out.push_back(part.oid);
  };
  if (const sql::TablePtr table = saved.table(object)) {
    add(table->indexes);
    add(table->checks);
    add(table->foreign_keys);
    add(table->triggers);
    add(table->hints.statistics);
    add(table->row_security.policies);
    add(table->publications);
    if (table->query()) out.push_back(table->query()->rule);
  } else if (const sql::TypePtr type = sql::type_descriptor(saved, object)) {
    out[0] = type->created;
    add(type->labels);
    add(type->checks);
  } else if (const auto p = sql::object_as<sql::PublicationDescriptor>(saved.object(object))) {
    add(p->schemas);
  }
  std::erase(out, Oid{0});
  return out;
}

void renumber(const Renumbering& numbers, const sql::CatalogSnapshot& saved,
              sql::TableDescriptor* table) {
  sql::TableDescriptor& t = *table;
  if (const sql::TablePtr parent = saved.table(t.partition_of))
    for (auto* values : {&t.bound.lower, &t.bound.upper, &t.bound.values})
      renumber_bound(numbers, *parent->partition_key, values);
  // Copies are numbered in their old order, so the lists of tables stay sorted.
  const FieldRenumbering fields(numbers);
  fields(t.oid, t.of_type, t.hints.statistics, t.columns, t.indexes, t.checks, t.foreign_keys,
         t.referenced_by, t.partition_key, t.partitions, t.detaching, t.partition_of, t.parents,
         t.children, t.view, t.materialized, t.triggers, t.row_security.policies, t.publications);
}

void renumber(const Renumbering& numbers, sql::SequenceDescriptor* sequence) {
  const FieldRenumbering fields(numbers);
  fields(sequence->oid, sequence->owner_table);
}

void renumber(const Renumbering& numbers, sql::ObjectDescriptor* object) {
  const FieldRenumbering fields(numbers);
  fields(object->oid, object->depends_on);
  switch (object->kind()) {
    case sql::ObjectKind::kType: {
      auto& t = static_cast<sql::TypeDescriptor&>(*object);
      fields(t.created, t.labels, t.base, t.default_sql, t.checks, t.difference, t.collation);
      t.domain_collation = numbers.collation(t.domain_collation);
      break;
    }
    case sql::ObjectKind::kRoutine: {
      auto& r = static_cast<sql::RoutineDescriptor&>(*object);
      fields(r.parameters, r.result, r.bound, r.aggregate, r.implementation, r.equality);
      if (r.is_cast()) r.name = sql::cast_name(r.parameters[0].type, r.result);
      break;
    }
    case sql::ObjectKind::kPublication:
      fields(static_cast<sql::PublicationDescriptor&>(*object).schemas);
      break;
    case sql::ObjectKind::kTextSearch:
      for (auto& [token, list] : static_cast<sql::SearchDescriptor&>(*object).definition.mapping)
        fields(list);
      break;
    case sql::ObjectKind::kCollation:
    case sql::ObjectKind::kExtension:
    case sql::ObjectKind::kLanguage:
    case sql::ObjectKind::kRole:
    case sql::ObjectKind::kSubscription:
    case sql::ObjectKind::kTablespace:
      break;
  }
}

void renumber(const Renumbering& numbers, sql::TableStatistics* statistics) {
  // Their texts and values may hold OIDs. The next ANALYZE brings them back.
  statistics->expressions.clear();
  statistics->groups.clear();
  for (sql::ColumnStatistics& column : statistics->columns) {
    for (auto& [key, share] : column.common) key = numbers.key(column.type, key);
    for (Bytes& key : column.bounds) key = numbers.key(column.type, key);
    std::ranges::sort(column.bounds);
    column.type = numbers(column.type);
  }
}

}  // namespace quorate::backup
