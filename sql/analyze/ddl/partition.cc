// PARTITION BY, PARTITION OF, ATTACH PARTITION and DETACH PARTITION.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <fmt/format.h>

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/normal/normal_form.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/partition.h"
#include "values/functions/partition_hash.h"
#include "values/functions/text/quote.h"
#include "values/types/btree_classes.h"
#include "values/types/key_encoding.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

constexpr size_t kPartitionColumnsMax = 32;

const char* strategy_word(PartitionStrategy s) {
  return s == PartitionStrategy::kRange ? "range" : s == PartitionStrategy::kList ? "list" : "hash";
}

Status check_partition_type(const AnalyzeContext& context, const PgQuery__PartitionElem& elem,
                            PartitionStrategy strategy, PartitionColumn* key) {
  const Oid type = key->type.oid;
  const bool hashed = strategy == PartitionStrategy::kHash;
  const char* method = hashed ? "hash" : "btree";
  if (elem.n_opclass > 0) {
    const std::string name = string_of(elem.opclass[elem.n_opclass - 1]);
    const Status unfit = invalid_argument(
        fmt::format("operator class \"{}\" does not accept data type {}", name, format_type(type)),
        sqlstate::kDatatypeMismatch);
    const std::string schema =
        elem.n_opclass > 1 ? string_of(elem.opclass[elem.n_opclass - 2]) : "";
    if (const RoutinePtr own = routine_path(context).find_class(schema, name); own && hashed) {
      key->operator_class = own->oid;
      const auto cast = find_cast(type, own->parameters[0].type, CastContext::kImplicit);
      return cast && cast->binary() ? Status() : unfit;
    }
    const auto named = std::ranges::find(btree_classes(), name, &BtreeClass::name);
    if (named == btree_classes().end())
      return not_found(fmt::format("operator class \"{}\" does not exist for access method \"{}\"",
                                   name, method));
    const BtreeClass* usual = btree_class_of(type);
    if (usual == nullptr || usual->type != named->type) {
      if (can_cast(type, named->type, CastContext::kImplicit))
        return unimplemented("a partition key with the operator class of another type");
      return unfit;
    }
    if (named->oid != usual->oid) key->operator_class = named->oid;
  }
  if (!can_be_key(type))
    return not_found(
               fmt::format("data type {} has no default operator class for access method \"{}\"",
                           format_type(type), method))
        .with_hint(fmt::format("You must specify a {0} operator class or define a default {0} "
                               "operator class for the data type.",
                               method));
  if (hashed && !has_partition_hash(type))
    return unimplemented("hash partitioning by type " + format_type(type));
  return {};
}

BoundValue::Kind infinite_bound(const Node* n) {
  const bool word = n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF && n->column_ref->n_fields == 1;
  const std::string name = word ? string_of(n->column_ref->fields[0]) : "";
  return name == "minvalue"   ? BoundValue::Kind::kMin
         : name == "maxvalue" ? BoundValue::Kind::kMax
                              : BoundValue::Kind::kValue;
}

}  // namespace

Result<ExprPtr> DdlAnalyzer::partition_expression(const PgQuery__PartitionElem& elem, size_t at,
                                                  const TablePtr& table) {
  const auto invalid = [&](std::string why) {
    return a_.fail(sqlstate::kInvalidObjectDefinition, std::move(why));
  };
  if (elem.expr == nullptr) {
    const std::string name = text_of(elem.name);
    if (table->column(std::string_view(name)) != nullptr)
      return bind_stored(quoted_identifier(name), table, a_.context().catalog);
    if (is_system_column(name))
      return invalid("cannot use system column \"" + name + "\" in partition key")
          .with_position(position(elem.location));
    return a_.fail(sqlstate::kUndefinedColumn,
                   "column \"" + name + "\" named in partition key does not exist", elem.location);
  }
  ASSIGN_OR_RETURN(ExprPtr e, row_expression(elem.expr, table, Place::kPartitionKey, oid::kText));
  const bool untyped =
      elem.expr->node_case == PG_QUERY__NODE__NODE_A_CONST && e->type.oid == oid::kText;
  if (untyped || type_info(e->type.oid).is_pseudo())
    return a_.fail(sqlstate::kInvalidTableDefinition,
                   fmt::format("partition key column {} has pseudo-type {}", at + 1,
                               untyped ? "unknown" : format_type(e->type.oid)));
  if (!is_immutable(*e))
    return invalid("functions in partition key expression must be marked IMMUTABLE");
  if (find_kind(*e, ExprKind::kColumn) == nullptr)
    return invalid("cannot use constant expression as partition key");
  return e;
}

Status DdlAnalyzer::partition_by(const PgQuery__PartitionSpec& spec, const TablePtr& shape,
                                 CreateTable* out) {
  PartitionKey& key = out->partition_key.emplace();
  if (spec.n_part_params > kPartitionColumnsMax)
    return a_.fail(
        sqlstate::kTooManyColumns,
        fmt::format("cannot partition using more than {} columns", kPartitionColumnsMax));
  const std::string word = text_of(spec.strategy);
  key.strategy = static_cast<PartitionStrategy>(word[0]);
  if (word != strategy_word(key.strategy))
    return invalid_argument("unrecognized partitioning strategy \"" + word + "\"");
  if (key.strategy == PartitionStrategy::kList && spec.n_part_params > 1)
    return a_.fail(sqlstate::kInvalidObjectDefinition,
                   "cannot use \"list\" partition strategy with more than one column");
  for (size_t i = 0; i < spec.n_part_params; ++i) {
    const PgQuery__PartitionElem& elem = *spec.part_params[i]->partition_elem;
    ASSIGN_OR_RETURN(const ExprPtr e, partition_expression(elem, i, shape));
    std::set<uint32_t> read;
    add_columns_read(*e, &read);
    for (uint32_t at : read)
      if (!out->columns[at].generated_sql.empty())
        return a_
            .fail(sqlstate::kInvalidObjectDefinition,
                  "cannot use generated column in partition key", elem.location)
            .with_detail("Column \"" + out->columns[at].name + "\" is a generated column.");
    PartitionColumn& column = key.columns.emplace_back();
    column.type = e->type;
    for (uint32_t at : read) column.columns_read.push_back(shape->columns[at].id);
    Oid written = std::exchange(e->collate, 0);
    if (e->kind == ExprKind::kColumn) column.column = shape->columns[e->index].id;
    ASSIGN_OR_RETURN(column.expression_sql, storable(*e, shape));
    if (column.column == 0)
      column.expression_sql = normal::text_to_store(elem.expr, a_.context(), normal::key_of(*shape),
                                                    column.expression_sql);
    if (elem.n_collation > 0) {
      PgQuery__CollateClause clause{};
      clause.n_collname = elem.n_collation;
      clause.collname = elem.collation;
      clause.location = -1;
      ASSIGN_OR_RETURN(written, a_.collation_clause(clause, column.type.oid));
    }
    if (written != 0) column.collation = find_collation(written)->oid();
    const Collations collations = a_.collations();
    // A plain column was bound without the session, so it lacks the database's default.
    const Oid own =
        elem.expr == nullptr ? collations.of_column(shape->columns[e->index]) : e->collation.id();
    const Oid collation = collations.for_type(
        written != 0 ? collations.of_oid(column.collation) : own, column.type.oid);
    if (const Collation* order = key.strategy == PartitionStrategy::kRange
                                     ? order_of_collation(collation)
                                     : equality_of_collation(collation)) {
      const bool hashed_array =
          key.strategy == PartitionStrategy::kHash && element_type(stored_as(column.type.oid)) != 0;
      if (holds_rows(column.type.oid) || hashed_array)
        return a_.unsupported("partitioning by rows or arrays with this collation");
      column.order = order->key_order();
    }
    RETURN_IF_ERROR(check_partition_type(a_.context(), elem, key.strategy, &column));
    if (const BtreeClass* c = find_btree_class(column.operator_class);
        c != nullptr && c->name.ends_with("pattern_ops") && column.order.deterministic)
      column.order.icu_locale.clear();
  }
  return {};
}

Status DdlAnalyzer::bound_values(Node* const* nodes, size_t n, const TablePtr& parent,
                                 std::vector<BoundDefinition::Value>* out) {
  using Kind = BoundValue::Kind;
  const bool range = parent->partition_key->strategy == PartitionStrategy::kRange;
  for (size_t i = 0; i < n; ++i) {
    const PartitionColumn& key = parent->partition_key->columns[range ? i : 0];
    BoundDefinition::Value v;
    if (range) v.kind = infinite_bound(nodes[i]);
    if (v.kind == Kind::kValue) {
      ASSIGN_OR_RETURN(const ExprPtr e,
                       row_expression(nodes[i], parent, Place::kPartitionBound, key.type.oid));
      if (find_kind(*e, ExprKind::kColumn) != nullptr)
        return a_.fail(sqlstate::kFeatureNotSupported,
                       "cannot use column reference in partition bound expression", e->location);
      if (!can_cast(e->type.oid, key.type.oid, CastContext::kAssignment))
        return a_.fail(
            sqlstate::kDatatypeMismatch,
            fmt::format("specified value cannot be cast to type {} for column \"{}\"",
                        format_type(key.type.oid),
                        key.column != 0 ? parent->column(key.column)->name : key.expression_sql),
            e->location);
      v.sql = stored_text(*e, *parent);
      v.position = position(e->location);
    } else {
      v.position = position(nodes[i]->column_ref->location);
    }
    if (i > 0 && out->back().kind != Kind::kValue && out->back().kind != v.kind)
      return a_
          .fail(sqlstate::kDatatypeMismatch,
                fmt::format("every bound following {0} must also be {0}",
                            out->back().kind == Kind::kMin ? "MINVALUE" : "MAXVALUE"))
          .with_position(v.position);
    out->push_back(std::move(v));
  }
  return {};
}

Result<BoundDefinition> DdlAnalyzer::partition_bound(const PgQuery__PartitionBoundSpec& spec,
                                                     const TablePtr& parent) {
  const PartitionKey& key = *parent->partition_key;
  const bool hashed = key.strategy == PartitionStrategy::kHash;
  const auto invalid = [&](std::string why) {
    return a_.fail(sqlstate::kInvalidTableDefinition, std::move(why));
  };
  BoundDefinition out;
  out.parent = parent->oid;
  out.position = position(spec.location);
  out.is_default = spec.is_default != 0;
  if (out.is_default && hashed)
    return invalid("a hash-partitioned table may not have a default partition");
  if (out.is_default) return out;
  if (spec.strategy[0] != static_cast<char>(key.strategy))
    return invalid(fmt::format("invalid bound specification for a {} partition",
                               strategy_word(key.strategy)))
        .with_position(out.position);
  if (hashed) {
    if (spec.modulus <= 0)
      return invalid("modulus for hash partition must be an integer value greater than zero");
    if (spec.remainder >= spec.modulus)
      return invalid("remainder for hash partition must be less than modulus");
    out.modulus = static_cast<uint32_t>(spec.modulus);
    out.remainder = static_cast<uint32_t>(spec.remainder);
  } else if (key.strategy == PartitionStrategy::kRange) {
    if (spec.n_lowerdatums != key.columns.size())
      return invalid("FROM must specify exactly one value per partitioning column");
    if (spec.n_upperdatums != key.columns.size())
      return invalid("TO must specify exactly one value per partitioning column");
  }
  RETURN_IF_ERROR(bound_values(spec.listdatums, spec.n_listdatums, parent, &out.values));
  RETURN_IF_ERROR(bound_values(spec.lowerdatums, spec.n_lowerdatums, parent, &out.lower));
  RETURN_IF_ERROR(bound_values(spec.upperdatums, spec.n_upperdatums, parent, &out.upper));
  return out;
}

Status DdlAnalyzer::partition_of(const PgQuery__CreateStmt& s, const Parts& parts,
                                 CreateTable* out) {
  const Result<TablePtr> found = a_.table_of(*s.inh_relations[0]->range_var);
  if (!found.ok()) return Status(found.status()).with_position(0);
  const TablePtr& parent = *found;
  if (parent->view)
    return a_.fail(sqlstate::kWrongObjectType,
                   "inherited relation \"" + parent->name + "\" is not a table or foreign table");
  if (!parent->partition_key)
    return a_.fail(sqlstate::kInvalidObjectDefinition,
                   "\"" + parent->name + "\" is not partitioned");
  RETURN_IF_ERROR(columns_from(*parent, s, parts, out));
  ASSIGN_OR_RETURN(out->partition_of, partition_bound(*s.partbound, parent));
  return {};
}

Result<AlterTable> DdlAnalyzer::partition_command(const PgQuery__AlterTableStmt& s) {
  using Kind = PartitionCommand::Kind;
  const PgQuery__AlterTableCmd& c = *s.cmds[0]->alter_table_cmd;
  const PgQuery__PartitionCmd& given = *c.def->partition_cmd;
  AlterTable out;
  out.name = name_of(*s.relation);
  out.if_exists = s.missing_ok != 0;
  PartitionCommand& command = out.partition.emplace();
  command.name = name_of(*given.name);
  out.name.position = command.name.position = 0;
  command.kind = s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_INDEX ? Kind::kAttachIndex
                 : given.bound != nullptr                         ? Kind::kAttach
                 : given.concurrent                               ? Kind::kDetachConcurrently
                 : c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_DetachPartition ? Kind::kDetach
                                                                               : Kind::kFinalize;
  if (command.kind == Kind::kAttachIndex) return out;
  const Result<TablePtr> parent = a_.table_of(*s.relation);
  if (!parent.ok() && out.if_exists) return out;
  if (!parent.ok()) return Status(parent.status()).with_position(0);
  if (!(*parent)->partition_key)
    return a_.fail(sqlstate::kInvalidObjectDefinition,
                   "table \"" + (*parent)->name + "\" is not partitioned");
  if (given.bound != nullptr) {
    ASSIGN_OR_RETURN(command.bound, partition_bound(*given.bound, *parent));
  }
  return out;
}

}  // namespace quorate::sql
