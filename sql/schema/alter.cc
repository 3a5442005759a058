// ALTER TABLE on a table that nobody else uses.
#include "sql/analyze/stored_expr.h"
#include "sql/analyze/text_rules.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/missing_value.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/access.h"
#include "sql/schema/access/policies.h"
#include "sql/schema/changes.h"
#include "sql/schema/checked_values.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/inheritance/inheritance.h"
#include "sql/schema/reindex.h"
#include "sql/schema/routines.h"
#include "sql/schema/row_key.h"
#include "sql/schema/tablespaces.h"
#include "sql/schema/text_rules.h"
#include "sql/schema/typed_tables.h"
#include "sql/schema/types.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

std::string quote(std::string_view text) {
  std::string out = "'";
  for (char c : text) {
    if (c == '\'') out += c;
    out += c;
  }
  return out + "'";
}

void set_missing_value(const Datum& v, ColumnDescriptor* column) {
  if (v.is_null()) return;
  const Type type = column->type;
  column->missing_sql =
      quote(is_user_type(type.oid) ? stored_constant(type.oid, v) : stored_literal(type, v));
}

class Alteration {
 public:
  Alteration(CatalogWriter& w, DdlContext& c, TablePtr old)
      : w_(w), c_(c), old_(std::move(old)), t_(*old_) {
    context_.catalog = before_ = w_.snapshot();
    context_.database = c_.database;
    context_.database_name = c_.database_name;
    context_.search_path = c_.search_path;
    context_.io = c_.io;
  }

  Status apply(const AlterAction& a) {
    const auto* added = std::get_if<AddConstraint>(&a);
    const bool adds_key =
        added != nullptr && std::holds_alternative<KeyDefinition>(added->constraint);
    if (!adds_key && !std::holds_alternative<AddColumn>(a) &&
        !std::holds_alternative<SetNotNull>(a))
      RETURN_IF_ERROR(add_column_references());
    return std::visit([this](const auto& x) { return run(x); }, a);
  }

  Status apply(const TableEdit& edit) {
    RETURN_IF_ERROR(add_column_references());
    const TableDescriptor before = t_;
    RETURN_IF_ERROR(edit(&t_));
    if (t_.indexes[0].oid != before.indexes[0].oid) rewrite();
    for (size_t i = 0; i < t_.columns.size(); ++i)
      if (t_.columns[i].not_null && !before.columns[i].not_null) not_null_.push_back(i);
    for (size_t i = before.foreign_keys.size(); i < t_.foreign_keys.size(); ++i)
      new_keys_.push_back(t_.foreign_keys[i].oid);
    return {};
  }

  Result<Change> finish() {
    RETURN_IF_ERROR(add_column_references());
    settle_triggers(w_.data(), &t_);
    settle_policies(w_.data(), &t_);
    t_.publications = w_.data().table(t_.oid)->publications;  // DROP COLUMN may have cascaded
    for (const size_t at : retyped_)
      RETURN_IF_ERROR(check_column_may_be_retyped(w_.data(), c_, t_, t_.columns[at]));
    RETURN_IF_ERROR(check_row_type_change(w_.data(), c_.database, t_));
    if (!interleave_name(t_).empty() && is_stored_apart_from_key(t_)) rewrite();
    if (interleave_group(t_) != interleave_group(*old_)) rewrite();
    if (rewrites_) {
      RETURN_IF_ERROR(store_under_primary_key(w_, &t_));
      ASSIGN_OR_RETURN(t_.storage, w_.allocate_storage());
    }
    RETURN_IF_ERROR(check_interleave(t_));
    Change out;
    if (!retyped_.empty()) {
      RETURN_IF_ERROR(restate_expressions(w_, std::make_shared<const TableDescriptor>(t_), &t_));
      for (IndexDescriptor& index : t_.indexes) {
        forget_default_classes(&index);
        RETURN_IF_ERROR(bind_index(w_, t_, &index));
      }
      RETURN_IF_ERROR(reset_index_statistics());
    }
    RETURN_IF_ERROR(check_generated_columns(w_, t_));
    if (rewrites_) RETURN_IF_ERROR(adopt_text_rules());
    auto to = std::make_shared<const TableDescriptor>(t_);
    auto job = std::make_shared<BackfillJob>();
    auto from = std::make_shared<TableDescriptor>(rewrites_ ? *old_ : t_);
    from->columns = t_.columns;  // old rows read with the new columns' missing values
    if (rewrites_) std::ranges::copy(old_->columns, from->columns.begin());
    job->from = std::move(from);
    job->to = to;
    job->schema = w_.data().schema(to->schema)->name;
    for (size_t i = 0; i < to->indexes.size(); ++i)
      if (rewrites_ || is_new(to->indexes[i].id)) job->indexes.push_back(i);
    if (!job->indexes.empty()) RETURN_IF_ERROR(check_own_storage(w_.data(), *to));
    ASSIGN_OR_RETURN(job->expressions, TableExpressions::compile(to, w_.snapshot()));
    job->converted = converted_;
    job->old_columns = old_->columns.size();
    for (size_t at : not_null_)
      if (t_.columns[at].not_null && (rewrites_ || !is_known_not_null(at)))
        job->not_null.push_back(at);
    job->numbered = std::move(numbered_);
    job->computed = std::move(computed_);
    job->eval = c_.eval;
    for (const auto& check : to->checks) {
      ASSIGN_OR_RETURN(auto compiled, compile_check(check.expression_sql, to));
      if (check.validated && (is_new_check(check.oid) || reads_converted(check, to)))
        job->checks.emplace_back(check.name, std::move(compiled));
    }
    if (!job->indexes.empty() || !job->not_null.empty() || !job->checks.empty())
      out.jobs.push_back(std::move(job));
    RETURN_IF_ERROR(prove_foreign_keys(to, to, &out));
    for (Oid oid : to->referenced_by)
      if (TablePtr child = w_.data().table(oid); child && oid != to->oid)
        RETURN_IF_ERROR(prove_foreign_keys(child, to, &out));
    if (rewrites_) out.garbage.push_back(old_);
    out.tables.push_back(t_);
    return out;
  }

 private:
  // PostgreSQL creates each index anew that reads a column with a new type.
  Status reset_index_statistics() {
    for (size_t i = 0; i < t_.indexes.size(); ++i) {
      if (t_.indexes[i].hints.statistics.empty()) continue;
      ASSIGN_OR_RETURN(
          const auto expressions,
          TableExpressions::compile(std::make_shared<const TableDescriptor>(t_), w_.snapshot()));
      for (const size_t at : expressions.columns_read(i))
        if (retyped_.contains(at)) t_.indexes[i].hints.statistics.clear();
    }
    return {};
  }

  // A rewrite computes all keys with this node's rules for text, so stored columns must follow.
  Status adopt_text_rules() {
    for (uint32_t at = 0; at < old_->columns.size(); ++at) {
      const ColumnDescriptor& column = t_.columns[at];
      const bool converted = std::ranges::count(converted_, at, &Conversion::first) > 0;
      if (column.dropped || converted || check_column_rules(before_, old_, at).ok()) continue;
      if (column.generated_sql.empty()) {
        notice(&c_,
               "column \"" + column.name + "\" of table \"" + t_.name +
                   "\" keeps words that were computed by other rules; compute it again with UPDATE",
               sqlstate::kWarning);
        continue;
      }
      ASSIGN_OR_RETURN(const ExprPtr e,
                       bind_stored(old_->columns[at].generated_sql, old_, before_, column.type));
      ASSIGN_OR_RETURN(CompiledExpr value, compile_over_row(*e));
      converted_.emplace_back(at, std::move(value));
      revalued_.insert(at);
    }
    return record_text_rules(w_, &t_);
  }

  // Adds a job for the keys of `child` that are new, or whose values change at either end.
  Status prove_foreign_keys(const TablePtr& child, const TablePtr& altered, Change* out) const {
    const auto converts = [&](const std::vector<ColumnId>& columns) {
      return std::ranges::any_of(revalued_, [&](uint32_t at) {
        const bool stays_equal = !rewrites_ && t_.columns[at].type.oid != oid::kTimestamp &&
                                 t_.columns[at].type.oid != oid::kTimestamptz;
        return !stays_equal && std::ranges::count(columns, t_.columns[at].id) > 0;
      });
    };
    const auto is_null = [this](ColumnId id) { return is_known_null(id); };
    auto job = std::make_shared<BackfillJob>();
    job->from = job->to = child;
    job->catalog = w_.snapshot();
    job->eval = c_.eval;
    job->schema = w_.data().schema(child->schema)->name;
    for (const ForeignKeyDescriptor& f : child->foreign_keys) {
      TablePtr parent =
          f.referenced_table == t_.oid ? altered : w_.data().table(f.referenced_table);
      const bool changed = (child == altered && converts(f.columns)) ||
                           (parent == altered && converts(f.referenced_columns));
      if (changed) RETURN_IF_ERROR(check_foreign_key_types(*child, f, *parent));
      if (child == altered && std::ranges::all_of(f.columns, is_null)) continue;
      if (f.validated && (changed || std::ranges::count(new_keys_, f.oid) > 0))
        job->foreign_keys.emplace_back(f, std::move(parent));
    }
    if (!job->foreign_keys.empty()) out->jobs.push_back(std::move(job));
    return {};
  }

  // Other checks still hold, and their functions are not to run as the caller without need.
  bool reads_converted(const CheckDescriptor& check, const TablePtr& table) const {
    if (revalued_.empty()) return false;
    const Result<ExprPtr> e = bind_stored(check.expression_sql, table, w_.snapshot());
    std::set<uint32_t> read;
    if (e.ok()) add_columns_read(**e, &read);
    return !e.ok() ||
           std::ranges::any_of(revalued_, [&](uint32_t at) { return read.contains(at); });
  }

  // Whether the rows that the table had before have a value in the column, as the catalog shows.
  bool is_known_not_null(size_t at) const {
    if (at >= old_->columns.size()) return !t_.columns[at].missing_sql.empty();
    return CheckedValues(before_, old_).are_not_null(at);
  }
  // Whether none of those rows has one.
  bool is_known_null(ColumnId id) const {
    return !rewrites_ && old_->column(id) == nullptr && t_.column(id)->missing_sql.empty();
  }

  bool is_new(IndexId id) const {
    for (const auto& i : old_->indexes)
      if (i.id == id) return false;
    return true;
  }
  bool is_new_check(Oid oid) const {
    for (const auto& c : old_->checks)
      if (c.oid == oid && c.validated) return false;
    return true;
  }
  Result<CompiledExpr> compile_check(const std::string& sql, TablePtr table) {
    ASSIGN_OR_RETURN(ExprPtr e,
                     bind_table_expression(sql, std::move(table), std::nullopt, context_));
    if (e->type.oid != oid::kBool)
      return ddl_error(
          sqlstate::kDatatypeMismatch,
          "argument of CHECK must be type boolean, not type " + format_type(e->type.oid));
    return compile_over_row(*e);
  }

  Status missing(const std::string& column) const {
    return ddl_error(sqlstate::kUndefinedColumn,
                     "column \"" + column + "\" of relation \"" + t_.name + "\" does not exist");
  }
  Result<size_t> column_at(const std::string& name) const {
    for (size_t i = 0; i < t_.columns.size(); ++i)
      if (!t_.columns[i].dropped && t_.columns[i].name == name) return i;
    return missing(name);
  }

  Status run(const AlterNothing&) { return {}; }
  Status run(const SetParent& a) { return set_parent(w_, c_, a, &t_); }
  Status run(const SetHint& a) {
    if (a.kind == SetHint::Kind::kUnlogged && t_.hints.unlogged != old_->hints.unlogged)
      return ddl_error(sqlstate::kFeatureNotSupported, "cannot change persistence setting twice");
    // As in PostgreSQL, a key counts that the same statement drops.
    if (a.kind == SetHint::Kind::kUnlogged && !is_temporary_schema(*before_, old_->schema))
      RETURN_IF_ERROR(check_logged_references(*before_, *old_, a.value != 0));
    return set_hint(w_, c_, a, &t_);
  }
  Status run(const SetTablespace& a) { return set_tablespace(w_.data(), c_, a, &t_); }
  Status run(const RebuildTable& a) {
    if (t_.partition_key || !has_indexes_to_rebuild(w_.data(), t_, &c_)) return {};
    for (IndexDescriptor& index : t_.indexes) index.state = SchemaState::kPublic;
    rewrite();
    for (const SetTablespace& move : moves_of_rebuild(a, t_)) RETURN_IF_ERROR(run(move));
    tell_rebuilt(a, t_, &c_);
    return {};
  }
  Status run(const SetRowSecurity& a) {
    t_.row_security.*a.flag = a.value;
    return {};
  }
  Status run(const SetTriggerMode& a) { return set_trigger_mode(w_.data(), c_, a, &t_); }
  Status run(const SetTableType& a) { return set_table_type(w_.data(), c_, a.type, &t_); }
  Status run(const SetOwner& a) { return change_table_owner(w_, c_, a.owner, &t_); }

  Status run(const AddColumn& a) {
    if (t_.column(std::string_view(a.column.name)) != nullptr) {
      std::string message =
          "column \"" + a.column.name + "\" of relation \"" + t_.name + "\" already exists";
      if (!a.if_not_exists) return ddl_error(sqlstate::kDuplicateColumn, message);
      notice(&c_, message + ", skipping", sqlstate::kDuplicateColumn);
      return {};
    }
    RETURN_IF_ERROR(add_column(w_, &t_, a.column));
    if (Oid sequence = t_.columns.back().owned_sequence; sequence != 0) {
      numbered_.push_back({newest_column(), w_.data().sequence(sequence)});
      rewrite();
    } else if (!a.column.generated_sql.empty()) {
      rewrite();
    } else if (!effective_default(w_.data(), t_.columns.back()).empty()) {
      RETURN_IF_ERROR(missing_value());
    }
    if (a.column.not_null) not_null_.push_back(t_.columns.size() - 1);
    for (const auto& k : a.keys) RETURN_IF_ERROR(add_key(k));
    for (const auto& k : a.checks) RETURN_IF_ERROR(add_check(w_, &t_, k));
    for (const auto& k : a.foreign_keys) column_references_.push_back(k);
    return {};
  }

  // The foreign keys of new columns come after the statement's keys, to which they may refer.
  Status add_column_references() {
    for (const auto& k : std::exchange(column_references_, {})) RETURN_IF_ERROR(add_reference(k));
    return {};
  }

  uint32_t newest_column() const { return static_cast<uint32_t>(t_.columns.size() - 1); }

  // Rows are written anew, under another id.
  void rewrite() { rewrites_ = true; }

  // The value that the rows already there have: the default, evaluated once, or for each of them
  // where it is volatile.
  Status missing_value() {
    ColumnDescriptor& column = t_.columns.back();
    auto shape = std::make_shared<const TableDescriptor>(t_);
    ASSIGN_OR_RETURN(ExprPtr e, bind_table_expression(effective_default(w_.data(), column), shape,
                                                      column.type, context_));
    ASSIGN_OR_RETURN(auto compiled,
                     CompiledExpr::compile(*e, [](const Expr&) { return std::optional<Slot>(); }));
    Frame frame;
    Datum v;
    bool known = is_stable(*e);
    if (known) {
      const TypeScope none(nullptr);  // the default may call a function that waits
      EvalContext plain;
      if (c_.io != nullptr) plain.io = *c_.io;
      frame.context = c_.eval != nullptr ? c_.eval : &plain;
      if (c_.use_catalog) c_.use_catalog(w_.snapshot());
      known = compiled.eval(frame, &v);
      if (c_.use_catalog) c_.use_catalog(nullptr);
      // What has to be waited for is asked for with the rows. A domain can only refuse a row.
      if (!known && frame.error.code() != StatusCode::kUnavailable && !is_domain(column.type.oid))
        return frame.error;
    }
    if (!known) {
      computed_.emplace_back(newest_column(), std::move(compiled));
      rewrite();
      return {};
    }
    set_missing_value(v, &column);
    return {};
  }

  // ADD CONSTRAINT ... USING INDEX.
  Status adopt_index(const KeyDefinition& k) {
    const std::string name = "\"" + k.using_index + "\"";
    const auto index = std::ranges::find(t_.indexes, k.using_index, &IndexDescriptor::name);
    const auto not_ready = [&](const std::string& why) {
      return ddl_error(sqlstate::kObjectNotInPrerequisiteState, "index " + name + why, k.position);
    };
    const auto unfit = [&](const std::string& why) {
      return ddl_error(sqlstate::kWrongObjectType, why, k.position)
          .with_detail("Cannot create a primary key or unique constraint using such an index.");
    };
    if (index == t_.indexes.end()) {
      if (w_.data().relation_exists(t_.schema, k.using_index))
        return not_ready(" does not belong to table \"" + t_.name + "\"");
      return ddl_error(sqlstate::kUndefinedObject, "index " + name + " does not exist", k.position);
    }
    if (index->constraint) return not_ready(" is already associated with a constraint");
    if (index->state != SchemaState::kPublic) return not_ready(" is not valid");
    if (!index->unique) return unfit(name + " is not a unique index");
    if (index->partial()) return unfit(name + " is a partial index");
    if (index->has_expressions()) return unfit("index " + name + " contains expressions");
    KeyDefinition key{k.primary, k.name.empty() ? k.using_index : k.name};
    for (const IndexColumn& c : index->columns) {
      key.columns.push_back(t_.column(c.column)->name);
      if (c.descending || c.nulls_first || c.operator_class != 0 || !c.collation.empty())
        return unfit("index " + name + " column number " + std::to_string(key.columns.size()) +
                     " does not have default sorting behavior");
    }
    for (ColumnId id : index->included) key.included.push_back(t_.column(id)->name);
    if (key.name != k.using_index)
      notice(&c_, "ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index " + name + " to \"" +
                      key.name + "\"");
    if (k.deferrable != Deferrable::kNo) {
      // Its entries have another form, so the index is built anew.
      key.deferrable = k.deferrable;
      if (index->tablespace != 0)
        key.tablespace = find_tablespace(w_.data(), index->tablespace)->name;
      key.nulls_not_distinct = index->nulls_not_distinct && !k.primary;
      if (!release_index(*index, false, "").ok())
        return unimplemented("DEFERRABLE USING INDEX of an index that a foreign key uses");
      const bool identifies = index->hints.replica_identity;
      t_.indexes.erase(index);
      RETURN_IF_ERROR(add_key(key));
      for (IndexDescriptor& made : t_.indexes)
        if (made.name == key.name) made.hints.replica_identity = identifies;
      return {};
    }
    if (k.primary && t_.primary_key() != nullptr)
      return ddl_error(sqlstate::kInvalidTableDefinition,
                       "multiple primary keys for table \"" + t_.name + "\" are not allowed");
    if (constraint_exists(t_, key.name) ||
        (key.name != k.using_index && index_name_taken(w_.data(), t_, key.name)))
      return ddl_error(sqlstate::kDuplicateTable, "relation \"" + key.name + "\" already exists");
    index->name = key.name;
    index->constraint = true;
    if (!k.primary) return {};
    index->primary = true;
    index->nulls_not_distinct = false;
    for (const std::string& column : key.columns) RETURN_IF_ERROR(run(SetNotNull{column, true}));
    return {};
  }

  Status add_key(const KeyDefinition& k) {
    if (!k.using_index.empty()) return adopt_index(k);
    std::vector<size_t> before;
    for (const auto& name : k.columns) {
      ASSIGN_OR_RETURN(size_t at, column_at(name));
      if (k.primary && !t_.columns[at].not_null) before.push_back(at);
    }
    RETURN_IF_ERROR(add_index(w_, c_, &t_, k));
    for (size_t at : before) not_null_.push_back(at);
    if (!k.primary || k.deferrable != Deferrable::kNo) return {};
    rewrite();  // rows move to where their key puts them
    return {};
  }

  Status add_reference(const ForeignKeyDefinition& k) {
    RETURN_IF_ERROR(add_foreign_key(w_, c_, &t_, k));
    new_keys_.push_back(t_.foreign_keys.back().oid);
    return {};
  }

  Status run(const AddConstraint& a) {
    if (const auto* k = std::get_if<KeyDefinition>(&a.constraint)) return add_key(*k);
    if (const auto* k = std::get_if<CheckDefinition>(&a.constraint)) return add_check(w_, &t_, *k);
    return add_reference(std::get<ForeignKeyDefinition>(a.constraint));
  }

  Status run(const SetDefault& a) {
    ASSIGN_OR_RETURN(size_t at, column_at(a.column));
    if (t_.columns[at].identity != Identity::kNone)
      return ddl_error(sqlstate::kSyntaxError, "column \"" + a.column + "\" of relation \"" +
                                                   t_.name + "\" is an identity column");
    if (!t_.columns[at].generated_sql.empty()) {
      Status refusal =
          ddl_error(sqlstate::kSyntaxError, "column \"" + a.column + "\" of relation \"" + t_.name +
                                                "\" is a generated column");
      if (!a.default_sql.empty()) return refusal;
      return std::move(refusal).with_hint(
          "Use ALTER TABLE ... ALTER COLUMN ... DROP EXPRESSION instead.");
    }
    t_.columns[at].default_sql = a.default_sql;
    return {};
  }

  Status run(const SetNotNull& a) {
    ASSIGN_OR_RETURN(size_t at, column_at(a.column));
    ColumnDescriptor& column = t_.columns[at];
    if (a.not_null) {
      if (!column.not_null) not_null_.push_back(at);
      column.not_null = true;
      return {};
    }
    if (const IndexDescriptor* key = t_.primary_key())
      for (const auto& k : key->columns)
        if (k.column == column.id)
          return ddl_error(sqlstate::kInvalidTableDefinition,
                           "column \"" + a.column + "\" is in a primary key");
    for (const IndexDescriptor& index : t_.indexes)
      if (index.hints.replica_identity &&
          std::ranges::count(index.columns, column.id, &IndexColumn::column) > 0)
        return ddl_error(sqlstate::kInvalidTableDefinition,
                         "column \"" + a.column + "\" is in index used as replica identity");
    if (column.identity != Identity::kNone)
      return ddl_error(sqlstate::kSyntaxError, "column \"" + a.column + "\" of relation \"" +
                                                   t_.name + "\" is an identity column");
    column.not_null = false;
    return {};
  }

  Status run(const SetColumnType& a) {
    ASSIGN_OR_RETURN(size_t at, column_at(a.column));
    if (at >= old_->columns.size()) return missing(a.column);
    if (!retyped_.insert(at).second)
      return ddl_error(sqlstate::kFeatureNotSupported,
                       "cannot alter type of column \"" + a.column + "\" twice");
    ASSIGN_OR_RETURN(CompiledExpr value, set_column_type(w_, c_, old_, a, at, &t_));
    // The same value may have another entry under another type.
    if (stored_as(a.type.oid) != stored_as(old_->columns[at].type.oid) &&
        std::ranges::any_of(t_.indexes, has_extents))
      rewrite();
    const Collations collations(&w_.data(), c_.database);
    if (value.valid() || has_other_operators(old_->columns[at].type, a.type) ||
        collations.of_column(old_->columns[at]) != collations.of_column(t_.columns[at]))
      revalued_.insert(static_cast<uint32_t>(at));
    if (!value.valid()) {
      // A user's type has another form for it.
      const bool restates = is_user_type(a.type.oid) != is_user_type(old_->columns[at].type.oid);
      if (const Result<Datum> missing = read_missing_value(old_->columns[at]);
          restates && missing.ok())
        set_missing_value(*missing, &t_.columns[at]);
      return {};
    }
    converted_.emplace_back(static_cast<uint32_t>(at), std::move(value));
    not_null_.push_back(at);
    rewrite();
    return {};
  }

  Status run(const AlterIdentity& a) {
    ASSIGN_OR_RETURN(size_t at, column_at(a.column));
    if (at >= old_->columns.size() && a.kind != AlterIdentity::Kind::kAdd) return missing(a.column);
    return alter_identity(w_, c_, a, at, &t_);
  }

  Status run(const DropExpression& a) {
    ASSIGN_OR_RETURN(size_t at, column_at(a.column));
    if (at >= old_->columns.size()) return missing(a.column);
    if (t_.columns[at].generated_sql.empty()) {
      const std::string message = "column \"" + a.column + "\" of relation \"" + t_.name +
                                  "\" is not a stored generated column";
      if (!a.if_exists) return ddl_error(sqlstate::kObjectNotInPrerequisiteState, message);
      notice(&c_, message + ", skipping");
    }
    t_.columns[at].generated_sql.clear();
    return {};
  }

  Status run(const AlterConstraint& a) {
    if (!constraint_exists(t_, a.name)) return no_constraint(a.name);
    const auto key = std::ranges::find(t_.foreign_keys, a.name, &ForeignKeyDescriptor::name);
    if (key == t_.foreign_keys.end())
      return ddl_error(sqlstate::kWrongObjectType, "constraint \"" + a.name + "\" of relation \"" +
                                                       t_.name +
                                                       "\" is not a foreign key constraint");
    key->deferrable = a.deferrable;
    return {};
  }

  Status run(const ValidateConstraint& a) {
    for (auto& check : t_.checks)
      if (check.name == a.name) {
        check.validated = true;
        return {};
      }
    for (auto& f : t_.foreign_keys)
      if (f.name == a.name) {
        if (!f.validated) new_keys_.push_back(f.oid);
        f.validated = true;
        return {};
      }
    return no_constraint(a.name);
  }

  Status no_constraint(const std::string& name) const {
    return ddl_error(sqlstate::kUndefinedObject,
                     "constraint \"" + name + "\" of relation \"" + t_.name + "\" does not exist");
  }

  // Drops the foreign keys that need this index, or refuses.
  Status release_index(const IndexDescriptor& index, bool cascade, const std::string& object) {
    for (Oid child : std::vector<Oid>(t_.referenced_by)) {
      TablePtr other =
          child == t_.oid ? std::make_shared<const TableDescriptor>(t_) : w_.data().table(child);
      if (!other) continue;
      TableDescriptor changed = *other;
      for (const auto& f : other->foreign_keys) {
        if (f.referenced_table != t_.oid || f.referenced_index != index.id || f.parent != 0)
          continue;
        if (!cascade)
          return ddl_error(sqlstate::kDependentObjectsStillExist,
                           "cannot drop " + object + " because other objects depend on it")
              .with_detail("constraint " + f.name + " on table " + other->name +
                           " depends on index " + index.name)
              .with_hint("Use DROP ... CASCADE to drop the dependent objects too.");
        notice(&c_, "drop cascades to constraint " + f.name + " on table " + other->name);
      }
      std::erase_if(changed.foreign_keys, [&](const ForeignKeyDescriptor& f) {
        return f.referenced_table == t_.oid && f.referenced_index == index.id;
      });
      if (std::ranges::count(changed.foreign_keys, t_.oid,
                             &ForeignKeyDescriptor::referenced_table) == 0)
        std::erase(t_.referenced_by, child);
      if (child == t_.oid)
        t_.foreign_keys = std::move(changed.foreign_keys);
      else if (changed.foreign_keys.size() != other->foreign_keys.size())
        RETURN_IF_ERROR(w_.put(std::move(changed)));
    }
    return {};
  }

  Status remove_index(size_t at, bool cascade, const std::string& object) {
    RETURN_IF_ERROR(release_index(t_.indexes[at], cascade, object));
    if (at > 0) {
      t_.indexes.erase(t_.indexes.begin() + static_cast<ptrdiff_t>(at));
      return {};
    }
    store_under_row_id(&t_);
    if (t_.partition_key) rewrite();
    return {};
  }

  Status drop_generated_from(size_t at, bool cascade, const std::string& object) {
    RETURN_IF_ERROR(check_generated_columns(w_, t_));  // none reads itself
    ASSIGN_OR_RETURN(const auto generated, generated_from(w_, t_, at));
    for (const std::string& name : generated) {
      const std::string dependent = "column " + name + " of table " + t_.name;
      if (!cascade)
        return ddl_error(sqlstate::kDependentObjectsStillExist,
                         "cannot drop " + object + " because other objects depend on it")
            .with_detail(dependent + " depends on " + object)
            .with_hint("Use DROP ... CASCADE to drop the dependent objects too.");
      notice(&c_, "drop cascades to " + dependent);
      RETURN_IF_ERROR(run(DropColumn{name, false, true}));
    }
    return {};
  }

  Status forget_parent(Oid parent) {
    for (const auto& f : t_.foreign_keys)
      if (f.referenced_table == parent) return {};
    if (parent == t_.oid) {
      std::erase(t_.referenced_by, t_.oid);
      return {};
    }
    TablePtr other = w_.data().table(parent);
    if (!other) return {};
    TableDescriptor changed = *other;
    std::erase(changed.referenced_by, t_.oid);
    return w_.put(std::move(changed));
  }

  Status run(const DropConstraint& a) {
    for (size_t i = 0; i < t_.indexes.size(); ++i) {
      if (!t_.indexes[i].constraint || t_.indexes[i].name != a.name) continue;
      if (t_.indexes[i].primary) RETURN_IF_ERROR(drop_key_dependents(w_, c_, t_, a.cascade));
      return remove_index(i, a.cascade, "constraint " + a.name + " on table " + t_.name);
    }
    if (std::erase_if(t_.checks, [&](const auto& x) { return x.name == a.name; }) > 0) return {};
    for (size_t i = 0; i < t_.foreign_keys.size(); ++i) {
      if (t_.foreign_keys[i].name != a.name) continue;
      Oid parent = t_.foreign_keys[i].referenced_table;
      t_.foreign_keys.erase(t_.foreign_keys.begin() + static_cast<ptrdiff_t>(i));
      return forget_parent(parent);
    }
    if (!a.if_exists) return no_constraint(a.name);
    notice(&c_, "constraint \"" + a.name + "\" of relation \"" + t_.name +
                    "\" does not exist, skipping");
    return {};
  }

  Status run(const DropColumn& a) {
    if (t_.column(std::string_view(a.name)) == nullptr && !a.if_exists && is_system_column(a.name))
      return ddl_error(sqlstate::kFeatureNotSupported,
                       "cannot drop system column \"" + a.name + "\"");
    if (t_.column(std::string_view(a.name)) == nullptr && a.if_exists) {
      notice(&c_,
             "column \"" + a.name + "\" of relation \"" + t_.name + "\" does not exist, skipping");
      return {};
    }
    ASSIGN_OR_RETURN(size_t at, column_at(a.name));
    ColumnId id = t_.columns[at].id;
    RETURN_IF_ERROR(drop_column_dependents(w_, c_, t_.oid, id, a.cascade));
    const std::string object = "column " + a.name + " of table " + t_.name;
    RETURN_IF_ERROR(drop_generated_from(at, a.cascade, object));
    auto shape = std::make_shared<const TableDescriptor>(t_);
    std::vector<CheckDescriptor> kept;
    for (auto& check : t_.checks) {
      ASSIGN_OR_RETURN(ExprPtr e,
                       bind_table_expression(check.expression_sql, shape, std::nullopt, context_));
      bool used = false;
      walk(*e, [&](const Expr& x) { used |= x.kind == ExprKind::kColumn && x.index == at; });
      if (!used) kept.push_back(check);
    }
    t_.checks = std::move(kept);
    std::erase_if(t_.hints.statistics, [id](const StatisticsHint& s) {
      return std::ranges::count(s.columns_read, id) > 0;
    });
    std::vector<Oid> parents;
    std::erase_if(t_.foreign_keys, [&](const ForeignKeyDescriptor& f) {
      bool used = std::find(f.columns.begin(), f.columns.end(), id) != f.columns.end();
      if (used) parents.push_back(f.referenced_table);
      return used;
    });
    for (Oid parent : parents) RETURN_IF_ERROR(forget_parent(parent));
    ASSIGN_OR_RETURN(const auto expressions, TableExpressions::compile(shape, w_.snapshot()));
    for (size_t i = t_.indexes.size(); i-- > 0;)
      if (std::ranges::count(expressions.columns_read(i), at) > 0)
        RETURN_IF_ERROR(remove_index(i, a.cascade, object));
    for (const SequencePtr& s : w_.data().owned_sequences(t_.oid))
      if (s->owner_column == t_.columns[at].id) RETURN_IF_ERROR(w_.remove(s->oid));
    ColumnDescriptor& column = t_.columns[at];
    column.dropped = true;
    column.not_null = false;
    column.default_sql.clear();
    column.generated_sql.clear();
    column.identity = Identity::kNone;
    column.name = "........pg.dropped." + std::to_string(column.id) + "........";
    return {};
  }

  CatalogWriter& w_;
  DdlContext& c_;
  TablePtr old_;
  TableDescriptor t_;
  CatalogPtr before_;  // the statement
  AnalyzeContext context_;
  const CatalogTypeScope types_{&w_.data(), c_.database, c_.search_path};
  std::vector<size_t> not_null_;
  std::vector<ColumnNumbers> numbered_;
  using Conversion = std::pair<uint32_t, CompiledExpr>;
  std::vector<Conversion> computed_, converted_;
  std::set<size_t> retyped_;
  std::set<uint32_t> revalued_;  // columns whose values or operators change
  std::vector<Oid> new_keys_;
  std::vector<ForeignKeyDefinition> column_references_;  // not added yet
  bool rewrites_ = false;
};

}  // namespace

Result<TableDescriptor> without_column(CatalogWriter& w, DdlContext& c, Oid table,
                                       const std::string& column) {
  Alteration a(w, c, w.data().table(table));
  RETURN_IF_ERROR(a.apply(DropColumn{column, false, true}));
  ASSIGN_OR_RETURN(Change change, a.finish());
  return std::move(change.tables[0]);
}

Result<Change> alter_table(CatalogWriter& w, DdlContext& c, const TablePtr& table,
                           const std::vector<AlterAction>& actions, const TableEdit& edit) {
  Alteration a(w, c, table);
  for (const auto& action : actions) RETURN_IF_ERROR(a.apply(action));
  if (edit) RETURN_IF_ERROR(a.apply(edit));
  return a.finish();
}

Result<Change> alter_table(CatalogWriter& w, DdlContext& c, const AlterTable& s) {
  TablePtr old = lookup_table(w.data(), c, s.name);
  if (!old) {
    RETURN_IF_ERROR(no_relation(&c, s.name, s.if_exists));
    return Change{};
  }
  if (!only_switches_triggers(s)) return alter_table(w, c, old, s.actions, nullptr);
  // No row need be read, and a table without triggers and foreign keys stays as it is.
  Change out;
  TableDescriptor t = *old;
  for (const AlterAction& action : s.actions)
    RETURN_IF_ERROR(set_trigger_mode(w.data(), c, std::get<SetTriggerMode>(action), &t));
  if (!t.triggers.empty() || t.foreign_keys_disabled != old->foreign_keys_disabled)
    RETURN_IF_ERROR(w.put(std::move(t)));
  return out;
}

}  // namespace quorate::sql
