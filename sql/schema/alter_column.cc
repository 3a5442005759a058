// ALTER COLUMN: its type and its identity.
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/types.h"
#include "sql/schema/changes.h"
#include "sql/schema/collations.h"
#include "values/types/cast.h"
#include "values/types/time/date_time.h"
#include "values/types/time/time_zone.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

// Whether local time is UTC at all times. Each zone of a real place had an offset before 1900.
bool is_always_utc(const TimeZone* zone) {
  constexpr int64_t kHalfYear = 183 * kMicrosPerDay;
  return std::ranges::all_of(
      std::array{-600 * kHalfYear, 0 * kHalfYear, kHalfYear, 60 * kHalfYear},
      [zone](int64_t time) { return zone_offset_at_local(zone, time) == 0; });
}

// Whether a value with the modifier of `from` also fits that of `to`, without rounding.
bool modifier_widens(Type from, Type to) {
  constexpr int32_t kLowHalf = 0xffff, kSecondsDigitsMax = 6;
  if (to.typmod < 0 || to.typmod == from.typmod) return true;
  const auto digits = [](int32_t typmod) {
    return std::min(typmod & kLowHalf, int32_t{kSecondsDigitsMax});
  };
  switch (to.oid) {
    case oid::kVarchar:
    case oid::kVarbit:
      return from.typmod >= 0 && to.typmod >= from.typmod;
    case oid::kNumeric:  // the low half is its scale
      return from.typmod >= 0 && to.typmod >= from.typmod &&
             (from.typmod & kLowHalf) == (to.typmod & kLowHalf);
    case oid::kTime:
    case oid::kTimetz:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return digits(to.typmod) >= digits(from.typmod);
    case oid::kInterval: {  // the high half has its fields
      const auto fields = [](int32_t typmod) { return typmod >> 16 & 0x7fff; };
      return (fields(to.typmod) == fields(-1) || fields(to.typmod) == fields(from.typmod)) &&
             digits(to.typmod) >= digits(from.typmod);
    }
    default:
      return false;
  }
}

bool is_constrained_domain(const CatalogSnapshot& catalog, Oid type) {
  for (TypePtr d; is_domain(type) && (d = type_descriptor(catalog, type)); type = d->base.oid)
    if (d->not_null || !d->checks.empty()) return true;
  return false;
}

// Tells whether a change of a column's type leaves the stored bytes as they are.
struct StoredBytes {
  const CatalogSnapshot& catalog;
  const TimeZone* zone;
  bool in_key;  // of an index or a foreign key

  bool stay_under(const Expr& e, size_t column) const {
    if (e.kind == ExprKind::kColumn) return e.index == column;
    return e.kind == ExprKind::kCast && stay(e.args[0]->type, e.type) &&
           stay_under(*e.args[0], column);
  }

  bool stay(Type from, Type to) const {
    if (from == to) return true;
    if (is_constrained_domain(catalog, to.oid)) return false;
    from = base_type(catalog, from);
    to = base_type(catalog, to);
    const auto both = [&](std::initializer_list<Oid> types) {
      return std::ranges::count(types, from.oid) > 0 && std::ranges::count(types, to.oid) > 0;
    };
    if (both({oid::kInt2, oid::kInt4, oid::kInt8}))
      return type_info(to.oid).len >= type_info(from.oid).len;
    if (from.oid == to.oid || both({oid::kText, oid::kVarchar})) return modifier_widens(from, to);
    if (both({oid::kTimestamp, oid::kTimestamptz}))
      return modifier_widens(from, to) && is_always_utc(zone);
    // Any other cast that only relabels a value. Its key may change, as from text to char.
    const std::optional<CastPath> cast = find_cast(from.oid, to.oid, CastContext::kAssignment);
    return cast && cast->cast.method == 'b' && to.typmod < 0 &&
           type_info(from.oid).rep == Rep::kBytes && !is_user_type(from.oid) &&
           !is_user_type(to.oid) && element_type(from.oid) == 0 &&
           (!in_key || both({oid::kCidr, oid::kInet}) || both({oid::kBit, oid::kVarbit}));
  }
};

bool is_in_any_key(const TableDescriptor& t, ColumnId id) {
  const auto has_it = [id](const std::vector<IndexColumn>& keys) {
    return std::ranges::count(keys, id, &IndexColumn::column) > 0;
  };
  return has_it(t.former_key.columns) ||
         std::ranges::any_of(t.indexes, has_it, &IndexDescriptor::columns) ||
         std::ranges::any_of(t.foreign_keys, [id](const ForeignKeyDescriptor& key) {
           return std::ranges::count(key.columns, id) > 0;
         });
}

// Whether the predicate or a key's expression reads the column.
bool computes_from(CatalogWriter& w, const TablePtr& t, const IndexDescriptor& index, size_t at) {
  const auto reads = [&](const std::string& sql) {
    if (sql.empty()) return false;
    std::set<uint32_t> read;
    if (const auto e = bind_stored(sql, t, w.snapshot()); e.ok()) add_columns_read(**e, &read);
    return read.contains(static_cast<uint32_t>(at));
  };
  return reads(index.predicate_sql) ||
         std::ranges::any_of(index.columns, reads, &IndexColumn::expression_sql);
}

// Where an extension's operator or function does not take a column's new type, its name is looked up again.
void resolve_members_again(CatalogWriter& w, const DdlContext& c, TableDescriptor* t) {
  const auto shape = std::make_shared<const TableDescriptor>(*t);
  std::vector<std::string*> texts;
  for (CheckDescriptor& check : t->checks) texts.push_back(&check.expression_sql);
  for (IndexDescriptor& index : t->indexes) {
    texts.push_back(&index.predicate_sql);
    for (IndexColumn& key : index.columns) texts.push_back(&key.expression_sql);
  }
  const ExtensionPath path{w.data(), c.database, c.search_path};
  for (std::string* sql : texts) {
    if (members_called(*sql).empty() || bind_stored(*sql, shape, w.snapshot()).ok()) continue;
    // Another column of the same statement may still be to change.
    if (const auto e = bind_stored(path.shown(*sql), shape, w.snapshot()); e.ok())
      *sql = stored_text(**e, *t);
  }
}

Status check_identity_type(Oid type) {
  if (type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8) return {};
  return ddl_error(sqlstate::kInvalidParameterValue,
                   "identity column type must be smallint, integer, or bigint");
}

Status alter_owned_sequence(CatalogWriter& w, DdlContext& c, const ColumnDescriptor& column,
                            const SequenceOptions& options) {
  const SequencePtr sequence = w.data().sequence(column.owned_sequence);
  if (!sequence) return ddl_error(sqlstate::kUndefinedObject, "no owned sequence found");
  AlterSequence s;
  s.name.schema = w.data().schema(sequence->schema)->name;
  s.name.name = sequence->name;
  s.options = options;
  return alter_sequence(w, c, s);
}

}  // namespace

bool has_other_operators(Type from, Type to) {
  const auto family = [](Type t) {
    const Oid type = base_type(t.oid);
    return type == oid::kVarchar ? oid::kText : type;
  };
  return family(from) != family(to);
}

Result<CompiledExpr> set_column_type(CatalogWriter& w, DdlContext& c, const TablePtr& old,
                                     const SetColumnType& s, size_t at, TableDescriptor* t) {
  ColumnDescriptor& column = t->columns[at];
  ASSIGN_OR_RETURN(const auto generated, generated_from(w, *t, at));
  if (!generated.empty())
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cannot alter type of a column used by a generated column")
        .with_detail("Column \"" + s.column + "\" is used by generated column \"" + generated[0] +
                     "\".");
  if (column.identity != Identity::kNone) {
    RETURN_IF_ERROR(check_identity_type(s.type.oid));
    SequenceOptions options;
    options.type = s.type.oid;
    RETURN_IF_ERROR(alter_owned_sequence(w, c, column, options));
  }
  if (!column.default_sql.empty() &&
      !bind_stored(column.default_sql, old, w.snapshot(), s.type).ok())
    return ddl_error(sqlstate::kDatatypeMismatch, "default for column \"" + s.column +
                                                      "\" cannot be cast automatically to type " +
                                                      format_type(s.type.oid));
  ASSIGN_OR_RETURN(ExprPtr e, bind_stored(s.using_sql, old, w.snapshot(), s.type));
  // PostgreSQL makes the column's indexes anew, so they forget the names from before a rename.
  const auto shape = std::make_shared<const TableDescriptor>(*t);
  bool computed_from = false;
  for (IndexDescriptor& index : t->indexes) {
    const bool computes = computes_from(w, shape, index, at);
    computed_from |= computes;
    if (!computes && std::ranges::count(index.included, column.id) == 0 &&
        std::ranges::count(index.columns, column.id, &IndexColumn::column) == 0)
      continue;
    for (IndexColumn& key : index.columns)
      if (key.column != 0) key.name.clear();
  }
  // Another collation can change the keys of indexes, and what their expressions give.
  RETURN_IF_ERROR(check_collation_usable(w, s.collation));
  const Collations collations(&w.data(), c.database);
  const StoredBytes bytes{w.data(), c.io != nullptr ? c.io->time_zone : nullptr,
                          is_in_any_key(*t, column.id)};
  const bool same_collation =
      collations.of_column(column) == collations.of_column(s.type.oid, s.collation);
  const bool stays = bytes.stay_under(*e, at) && column.generated_sql.empty() &&
                     (same_collation || !(bytes.in_key || computed_from)) &&
                     !(computed_from && has_other_operators(column.type, s.type));
  column.type = s.type;
  column.hints.storage = 0;
  column.collation = s.collation;
  if (stays) return CompiledExpr();
  resolve_members_again(w, c, t);
  column.missing_sql.clear();
  return compile_over_row(*e);
}

Status alter_identity(CatalogWriter& w, DdlContext& c, const AlterIdentity& s, size_t at,
                      TableDescriptor* t) {
  ColumnDescriptor& column = t->columns[at];
  const std::string subject = "column \"" + s.column + "\" of relation \"" + t->name + "\" ";
  const auto refuse = [&](const char* why) {
    return ddl_error(sqlstate::kObjectNotInPrerequisiteState, subject + why);
  };
  if (s.kind == AlterIdentity::Kind::kAdd) {
    RETURN_IF_ERROR(check_identity_type(column.type.oid));
    if (!column.not_null) return refuse("must be declared NOT NULL before identity can be added");
    if (column.identity != Identity::kNone) return refuse("is already an identity column");
    if (!column.default_sql.empty() || !column.generated_sql.empty())
      return refuse("already has a default value");
    column.identity = s.identity;
    return own_sequence(w, *t, s.sequence, &column);
  }
  if (column.identity == Identity::kNone) {
    if (!s.if_exists) return refuse("is not an identity column");
    notice(&c, subject + "is not an identity column, skipping");
    return {};
  }
  if (s.kind == AlterIdentity::Kind::kSet) {
    if (s.identity != Identity::kNone) column.identity = s.identity;
    return alter_owned_sequence(w, c, column, s.sequence);
  }
  column.identity = Identity::kNone;
  column.default_sql.clear();
  const Oid sequence = std::exchange(column.owned_sequence, 0);
  if (!w.data().sequence(sequence)) return {};
  return w.remove(sequence);
}

}  // namespace quorate::sql
