// The bytes. Frozen: they are on disk.
//
// Value of a primary entry
//
//   byte     10 11 12: format 1 with offsets of 1, 2 or 4 bytes. 14 15 16: the same with references
//   varint   n, the number of slots. StoredSlot k is the k-th column, in order of id, that the primary
//            key does not give back exactly; dropped columns keep their slot, new ones come last
//   n bits   null bitmap in whole bytes, lowest bit first; 1 is null
//   n × w    where each slot's bytes end, little-endian, counted from the end of this list
//   ...      the values (values/types/value_encoding.h); jsonb may have its directory
//            (values/types/json/jsonb_directory.h)
//   4 bytes  of the writer's id, which give xmin (xmin.h); may be missing
//   byte     the RowNote of a published table (xmin.h); may be missing
//
// A slot that has its null bit, and bytes all the same, holds the reference to a large value
// (large_value.h).
//
// A slot at or beyond n belongs to a column that was added after the row was written: its value is
// ColumnDescriptor::missing_sql.
//
// When a primary key is dropped without a rewrite (FormerKey), its columns get the next slots, as if
// they had been added then. A row that lacks those slots has their values in its key. A row that is
// inserted later has the key 03, followed by an ordered i64.
//
// Value of a secondary entry
//
//   byte     01: format
//   unique indexes: varint length, then the primary key's columns as in the primary entry's key
//   for each index column whose key form is not exact: varint 0 for null, else length + 1 and bytes
//   the same for each INCLUDE column that is not in the index already
//
// The key of a secondary entry that is not unique, or holds a null, ends with the primary key's
// columns in the very bytes that they have in the primary entry's key, so that finding the row
// copies them.
// With NULLS NOT DISTINCT a null counts as a value.
#include "sql/catalog/row_codec.h"

#include <absl/container/inlined_vector.h>

#include "base/limits.h"
#include "base/ordered_encoding.h"
#include "base/work_meter.h"
#include "range/interleaving.h"
#include "range/row_view.h"
#include "sql/catalog/expression_text.h"
#include "sql/catalog/extent_index.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/key_limit.h"
#include "sql/catalog/large_value.h"
#include "sql/catalog/missing_value.h"
#include "sql/catalog/row_pieces.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/xmin.h"
#include "values/types/json/jsonb_directory.h"
#include "values/types/key_encoding.h"
#include "values/types/text_io.h"
#include "values/types/user_type.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

using range::RowView;

constexpr char kIndexFormat = 0x01;
constexpr char kRowIdTag = 0x03;  // no value of a former key begins with it
constexpr range::ColumnSet kLastColumnBit = range::ColumnSet{1} << 63;
constexpr uint32_t kNowhere = UINT32_MAX;
constexpr uint32_t kXminSlot = kNowhere - 1;

struct KeyColumn {
  uint32_t position = 0;  // in the row
  Type type;
  bool descending = false, nulls_first = false;
  bool exact = true;
  bool opaque = false;  // a row id beside a former key: all the remaining bytes, as they are

  void encode(const Datum& v, Bytes& out) const {
    if (opaque)
      out.append(v.as_bytes());
    else
      encode_key(type, v, descending, nulls_first, out);
  }
  Status decode(BytesView& in, Datum* out) const {
    if (!opaque) return decode_key(type, in, descending, nulls_first, out);
    *out = Datum::of_bytes(std::exchange(in, {}));
    return {};
  }
};

KeyColumn key_column(const TableDescriptor& table, const IndexColumn& key) {
  return {.type = key_type(table, key),
          .descending = key.descending,
          .nulls_first = key.nulls_first,
          .opaque = key.column == kRowidColumn && table.has_former_key()};
}

// Whether the column's slot comes after those that the table had when it lost its former key.
bool has_later_slot(const TableDescriptor& table, ColumnId column) {
  if (!table.has_former_key()) return false;
  return column >= table.former_key.next_column || is_in_former_key(table, column);
}

struct IndexLayout {
  std::vector<KeyColumn> columns;
  Bytes prefix;
  std::vector<uint32_t> ordinal;  // by row position: which key column gives it, or kNowhere
  std::vector<KeyColumn> extra;   // in the value: inexact key columns, then included ones
  std::vector<bool> in_value;     // by row position: whether `extra` has it
  bool unique = false, nulls_distinct = true;
  std::string name;
  std::shared_ptr<const ExtentIndex> extents;  // if set, it gives back no column

  // With room for columns of integers, so that most keys are allocated once.
  void begin_key(Bytes* key) const {
    key->clear();
    key->reserve(prefix.size() + columns.size() * (1 + sizeof(int64_t)));
    key->append(prefix);
  }
};

struct StoredSlot {
  uint32_t slot = kNowhere;  // kNowhere: the key gives it
  Oid type = 0;
  Rep rep = Rep::kInt;
  bool is_jsonb = false;
  bool missing_unknown = false;        // it names a type that is gone (missing_value.h)
  uint32_t former_ordinal = kNowhere;  // the column of the former key that gives a missing value
  Datum missing;
};

// Appends the path of range/scan_program.h. False at a column whose bytes a leaseholder does not know.
bool add_key_path(std::span<const KeyColumn> columns, Bytes* path) {
  for (const KeyColumn& c : columns) {
    const Oid type = stored_as(c.type.oid);
    const Rep rep = type_info(type).rep;
    char kind = rep == Rep::kBool ? range::kByteField : range::kWordField;
    if (type == oid::kNumeric) {
      kind = range::kDecimalField;
    } else if (rep == Rep::kBytes) {
      const bool is_plain = type == oid::kText || type == oid::kVarchar || type == oid::kBpchar ||
                            type == oid::kBytea || type == oid::kUuid || is_enum(type);
      if (!is_plain || c.type.order != nullptr) return false;
      kind = range::kStringField;
    }
    path->push_back(c.descending ? static_cast<char>(kind - 'a' + 'A') : kind);
  }
  return true;
}

void add_to_row(const StoredSlot& slot, const Datum& v, RowPieces* row) {
  if (v.is_null()) return row->add_null();
  if (slot.rep != Rep::kBytes) return row->add_number(slot.rep, slot.type, v);
  if (const LargeValue* large = LargeValue::in(v); large != nullptr && large->is_bare())
    return row->add_reference(large->ref().stored());
  const BytesView bytes = v.as_bytes();
  row->add({bytes.data(), bytes.size() + (slot.is_jsonb ? v.annex().size() : 0)});
}

class RowCodecImpl final : public RowCodec {
 public:
  explicit RowCodecImpl(TablePtr table) : table_(std::move(table)) {
    CHECK(!table_->indexes.empty());
    for (const auto& index : table_->indexes) indexes_.push_back(layout(index));
    lay_out_slots();
  }

  const TableDescriptor& table() const override { return *table_; }
  range::ColumnSet stored_columns() const override { return stored_set_; }
  std::span<const uint32_t> stored_positions() const override { return stored_; }

  void add_directories(std::span<Datum> row) const override {
    for (const uint32_t position : jsonb_positions_)
      if (!row[position].is_null() && row[position].deferred() == nullptr)
        row[position] = with_jsonb_directory(row[position]);
  }

  Status encode_primary_key(std::span<const Datum> row, Bytes* key) const override {
    indexes_[0].begin_key(key);
    append_key(indexes_[0], row, *key);
    return check_key_size(*key);
  }

  Status encode_primary(std::span<const Datum> row, Bytes* key, Bytes* value) const override {
    DCHECK(row.size() == row_width());
    RETURN_IF_ERROR(encode_primary_key(row, key));
    encode_row(row, *value);
    if (value->size() > limits::kValueBytesMax) {
      return resource_exhausted("row is too big: size " + std::to_string(value->size()) +
                                ", maximum size " + std::to_string(limits::kValueBytesMax));
    }
    return {};
  }

  bool splice(BytesView stored, std::span<const uint32_t> columns, std::span<const Datum> row,
              Bytes* value) const override {
    RowView view;
    if (!former_key_.columns.empty() || !view.parse(stored) || view.count > stored_.size())
      return false;
    RowPieces pieces(stored_.size());
    auto next = columns.begin();
    for (uint32_t position : stored_) {
      const StoredSlot& s = slots_[position];
      if (next != columns.end() && *next == position) {
        add_to_row(s, row[*next++], &pieces);
      } else if (s.slot >= view.count) {
        if (s.missing_unknown) return false;
        add_to_row(s, s.missing, &pieces);
      } else if (!pieces.add_slot(view, s.slot)) {
        return false;
      }
    }
    CHECK(next == columns.end());
    pieces.write(*value);
    return true;
  }

  Status encode_index(size_t index, std::span<const Datum> row, Bytes* key,
                      Bytes* value) const override {
    DCHECK(index > 0 && row.size() == indexes_[index].ordinal.size());
    const IndexLayout& layout = indexes_[index];
    if (layout.extents) return encode_extents(layout, row, key, value);
    layout.begin_key(key);
    bool has_null = append_key(layout, row, *key);
    if (!layout.unique || (has_null && layout.nulls_distinct)) append_key(indexes_[0], row, *key);
    RETURN_IF_ERROR(check_key_size(*key));

    value->assign(1, kIndexFormat);
    if (layout.unique) append_sized(*value, [&](Bytes& out) { append_key(indexes_[0], row, out); });
    for (const KeyColumn& c : layout.extra) {
      const Datum& v = row[c.position];
      if (v.is_null()) {
        put_varint(0, *value);
        continue;
      }
      Bytes bytes;
      encode_value(c.type.oid, v, bytes);
      put_varint(bytes.size() + 1, *value);
      value->append(bytes);
    }
    return {};
  }

  Status encode_prefix(size_t index, std::span<const Datum> values, Bytes* key) const override {
    const IndexLayout& layout = indexes_[index];
    CHECK(values.size() <= layout.columns.size());
    layout.begin_key(key);
    for (size_t i = 0; i < values.size(); ++i) {
      const KeyColumn& c = layout.columns[i];
      if (!c.opaque || !values[i].is_null()) c.encode(values[i], *key);
    }
    return check_key_size(*key);
  }

  Status decode_primary(BytesView key, BytesView value, std::span<const uint32_t> wanted,
                        std::span<Datum> row) const override {
    RowView view;
    if (!view.parse(value)) return corruption("row value of table " + table_->name);
    uint32_t key_columns = 0, former_columns = 0;
    for (uint32_t position : wanted) {
      const StoredSlot& s = slots_[position];
      if (s.slot == kNowhere) {
        key_columns |= 1u << indexes_[0].ordinal[position];
      } else if (s.slot >= view.count) {
        if (s.missing_unknown) return unknown_missing_value(table_->columns[position]);
        if (s.former_ordinal != kNowhere) former_columns |= 1u << s.former_ordinal;
        row[position] = s.slot == kXminSlot ? Datum::of_int(xmin_of(value)) : s.missing;
      } else if (view.is_reference(s.slot)) {
        LargeValueRef ref;
        if (BytesView bytes;
            s.rep != Rep::kBytes || !view.bytes(s.slot, &bytes) || !ref.parse(bytes))
          return corruption("row value of table " + table_->name);
        row[position] = LargeValue::bare(key, s.slot, ref, s.is_jsonb);
      } else if (view.is_null(s.slot)) {
        row[position] = Datum::null();
      } else {
        BytesView bytes;
        if (!view.bytes(s.slot, &bytes) ||
            !(s.is_jsonb ? decode_stored_jsonb(bytes, &row[position])
                         : decode_value_fast(s.rep, s.type, bytes, &row[position]))) {
          return corruption("row value of table " + table_->name);
        }
      }
    }
    if (former_columns != 0)
      RETURN_IF_ERROR(decode_key_columns(former_key_, key, former_columns, row));
    return key_columns == 0 ? Status() : decode_key_columns(indexes_[0], key, key_columns, row);
  }

  Status decode_index(size_t index, BytesView key, BytesView value,
                      std::span<const uint32_t> wanted, std::span<Datum> row) const override {
    const IndexLayout& layout = indexes_[index];
    if (layout.extents) return corrupt_key(layout);
    uint32_t own = 0, of_primary = 0;
    bool extra = false;
    for (uint32_t position : wanted) {
      uint32_t k = layout.ordinal[position];
      if (layout.in_value[position]) {
        extra = true;
      } else if (k != kNowhere) {
        own |= 1u << k;
      } else if (uint32_t p = indexes_[0].ordinal[position];
                 p != kNowhere && indexes_[0].columns[p].exact) {
        of_primary |= 1u << p;
      }
    }
    if (own != 0) RETURN_IF_ERROR(decode_key_columns(layout, key, own, row));
    if (of_primary != 0) {
      BytesView tail;
      RETURN_IF_ERROR(primary_tail(layout, key, value, &tail));
      RETURN_IF_ERROR(decode_columns(indexes_[0], tail, of_primary, row));
    }
    return extra ? decode_extra(layout, value, wanted, row) : Status();
  }

  bool index_covers(size_t index, std::span<const uint32_t> wanted) const override {
    if (index == 0) return true;
    if (indexes_[index].extents) return false;
    for (uint32_t position : wanted) {
      if (position == xmin_position(*table_)) return false;
      if (indexes_[index].ordinal[position] != kNowhere || indexes_[index].in_value[position])
        continue;
      uint32_t p = indexes_[0].ordinal[position];
      if (p == kNowhere || !indexes_[0].columns[p].exact) return false;
    }
    return true;
  }

  std::optional<range::ScanStep> scan_step(size_t index, uint32_t position) const override {
    using enum range::ScanStepKind;
    const IndexLayout &layout = indexes_[index], &primary = indexes_[0];
    if (layout.extents || position >= row_width()) return std::nullopt;
    if (index == 0 && slots_[position].former_ordinal != kNowhere) return std::nullopt;
    if (index == 0 && slots_[position].slot != kNowhere)
      return range::ScanStep{.kind = kSlot, .number = slots_[position].slot};
    if (index != 0 && layout.in_value[position]) {
      const auto field = std::ranges::find(layout.extra, position, &KeyColumn::position);
      return range::ScanStep{.kind = kEntryField,
                             .arity = layout.unique ? 1u : 0u,
                             .number = static_cast<uint64_t>(field - layout.extra.begin())};
    }
    const bool is_own = layout.ordinal[position] != kNowhere;
    const IndexLayout& holder = is_own ? layout : primary;
    const uint32_t ordinal = holder.ordinal[position];
    if (ordinal == kNowhere || !holder.columns[ordinal].exact || holder.columns[ordinal].opaque)
      return std::nullopt;
    if (holder.columns[ordinal].type.order != nullptr) return std::nullopt;  // it is a sort key
    range::ScanStep step{.kind = kRowKeyField};
    if (is_own || !layout.unique) {
      // An interleaved table's keys are stored in another order.
      if (range::keys::in_index_form(layout.prefix)) return std::nullopt;
      step = {.kind = kKeyField, .number = layout.prefix.size()};
      if (!is_own && !add_key_path(layout.columns, &step.bytes)) return std::nullopt;
    }
    if (!add_key_path(std::span(holder.columns).first(ordinal + 1), &step.bytes))
      return std::nullopt;
    return step;
  }

  std::string describe_key(size_t index, BytesView key, BytesView value,
                           const IoContext& io) const override {
    const IndexLayout& layout = indexes_[index];
    std::vector<uint32_t> wanted;
    for (const KeyColumn& c : layout.columns) wanted.push_back(c.position);
    std::vector<Datum> row(layout.ordinal.size());
    const Status decoded = index == 0 ? decode_primary(key, value, wanted, row)
                                      : decode_index(index, key, value, wanted, row);
    if (!decoded.ok()) return "Key";
    std::string names, values;
    for (size_t i = 0; i < wanted.size(); ++i) {
      const Datum& v = row[wanted[i]];
      names +=
          (i > 0 ? ", " : "") + index_key_text(*table_, table_->indexes[index].columns[i], true);
      values +=
          (i > 0 ? ", " : "") + (v.is_null() ? "null" : to_text(layout.columns[i].type, v, io));
    }
    const TypeScope types(io);
    return "Key (" + with_type_names(names) + ")=(" + values + ")";
  }

  Status primary_key_of(size_t index, BytesView key, BytesView value,
                        Bytes* primary_key) const override {
    BytesView tail;
    RETURN_IF_ERROR(primary_tail(indexes_[index], key, value, &tail));
    primary_key->assign(indexes_[0].prefix);
    primary_key->append(tail);
    return {};
  }

 private:
  Status encode_extents(const IndexLayout& layout, std::span<const Datum> row, Bytes* key,
                        Bytes* value) const {
    absl::InlinedVector<Datum, 4> values;
    for (const KeyColumn& c : layout.columns) values.push_back(row[c.position]);
    layout.extents->encode(values, key, value);
    append_key(indexes_[0], row, *key);
    return check_key_size(*key);
  }

  IndexLayout layout(const IndexDescriptor& index) const {
    IndexLayout out;
    if (has_extents(index)) out.extents = std::make_shared<ExtentIndex>(*table_, index);
    out.name = index.name.empty() ? table_->name : index.name;
    out.prefix = index_prefix(*table_, index);
    out.unique = index.unique;
    out.nulls_distinct = !index.nulls_not_distinct;
    out.ordinal.assign(row_width(), kNowhere);
    CHECK_MSG(index.columns.size() <= 32, "index " + index.name);
    for (const auto& c : index.columns) {
      KeyColumn k = key_column(*table_, c);
      if (c.column == 0) {
        k.position = static_cast<uint32_t>(out.ordinal.size());
        out.ordinal.push_back(kNowhere);
      } else {
        k.position = position_of(c.column);
      }
      k.exact = key_is_exact(k.type);
      // A column may stand twice in an index: the first one gives it.
      if (out.ordinal[k.position] == kNowhere) {
        out.ordinal[k.position] = static_cast<uint32_t>(out.columns.size());
        if (!k.exact) out.extra.push_back(k);
      }
      out.columns.push_back(k);
    }
    out.in_value.resize(out.ordinal.size());
    for (const KeyColumn& k : out.extra) out.in_value[k.position] = true;
    for (ColumnId id : index.included) {
      const uint32_t position = position_of(id);
      if (out.ordinal[position] != kNowhere || out.in_value[position]) continue;
      out.extra.push_back({position, table_->columns[position].type});
      out.in_value[position] = true;
    }
    return out;
  }

  [[gnu::cold]] Status unknown_missing_value(const ColumnDescriptor& c) const {
    return not_found(fmt::format("column \"{}\" of table \"{}\" was added with the default {}, "
                                 "which names a type that does not exist",
                                 c.name, table_->name, c.missing_sql),
                     sqlstate::kUndefinedObject)
        .with_hint("Give a type that name and restart the node, or drop the column.");
  }

  void lay_out_slots() {
    const TableDescriptor& t = *table_;
    slots_.resize(read_width());
    slots_.back().slot = kXminSlot;
    for (uint32_t i = 0; i < t.columns.size(); ++i) {
      const uint32_t k = indexes_[0].ordinal[i];
      if ((k != kNowhere && indexes_[0].columns[k].exact) || has_later_slot(t, t.columns[i].id))
        continue;
      add_slot(i);
      stored_set_ |= range::column_bit(i);
    }
    if (t.has_former_key()) lay_out_later_slots();
  }

  void lay_out_later_slots() {
    const TableDescriptor& t = *table_;
    stored_set_ |= kLastColumnBit;
    former_key_.name = t.name;
    former_key_.prefix = indexes_[0].prefix;
    for (const IndexColumn& key : t.former_key.columns) {
      // The planner's view of a partition lacks dropped columns, and decodes no row.
      if (t.column(key.column) == nullptr) break;
      KeyColumn& k = former_key_.columns.emplace_back(key_column(t, key));
      k.position = position_of(key.column);
      if (!is_in_former_key(t, key.column)) continue;
      add_slot(k.position);
      slots_[k.position].missing_unknown = false;
      if (!t.columns[k.position].dropped)
        slots_[k.position].former_ordinal = static_cast<uint32_t>(former_key_.columns.size() - 1);
    }
    for (uint32_t i = 0; i < t.columns.size(); ++i)
      if (t.columns[i].id >= t.former_key.next_column && slots_[i].slot == kNowhere) add_slot(i);
  }

  void add_slot(uint32_t position) {
    const ColumnDescriptor& c = table_->columns[position];
    StoredSlot& s = slots_[position];
    s.slot = static_cast<uint32_t>(stored_.size());
    s.type = c.type.oid;
    s.rep = type_info(c.type.oid).rep;
    s.is_jsonb = stored_as(c.type.oid) == oid::kJsonb;
    if (s.is_jsonb) jsonb_positions_.push_back(position);
    Result<Datum> missing = read_missing_value(c);
    CHECK_MSG(missing.ok() || holds_object_ids(c.type.oid), "missing value of column " + c.name);
    s.missing_unknown = !missing.ok() && !c.dropped;
    s.missing = missing.ok() ? std::move(missing).value() : Datum::null();
    stored_.push_back(position);
  }

  uint32_t position_of(ColumnId id) const {
    if (id == kRowidColumn) {
      CHECK(table_->hidden_rowid);
      return static_cast<uint32_t>(table_->columns.size());
    }
    for (size_t i = 0; i < table_->columns.size(); ++i)
      if (table_->columns[i].id == id) return static_cast<uint32_t>(i);
    UNREACHABLE("an index of " + table_->name + " names a column that is not there");
  }

  // Appends the index's columns; true when one of them is null.
  static bool append_key(const IndexLayout& layout, std::span<const Datum> row, Bytes& key) {
    bool has_null = false;
    for (const KeyColumn& c : layout.columns) {
      const Datum& v = row[c.position];
      has_null |= v.is_null();
      c.encode(v, key);
    }
    return has_null;
  }

  template <class Append>
  static void append_sized(Bytes& out, Append append) {
    Bytes inner;
    append(inner);
    put_varint(inner.size(), out);
    out.append(inner);
  }

  void encode_row(std::span<const Datum> row, Bytes& out) const {
    RowPieces pieces(stored_.size());
    for (uint32_t position : stored_) add_to_row(slots_[position], row[position], &pieces);
    pieces.write(out);
  }

  Status decode_key_columns(const IndexLayout& layout, BytesView key, uint32_t mask,
                            std::span<Datum> row) const {
    if (key.size() < layout.prefix.size()) return corrupt_key(layout);
    key.remove_prefix(layout.prefix.size());
    return decode_columns(layout, key, mask, row);
  }

  // `in` begins with the layout's first column; stops after the last one in `mask`.
  static Status decode_columns(const IndexLayout& layout, BytesView in, uint32_t mask,
                               std::span<Datum> row) {
    for (uint32_t k = 0; mask >> k != 0; ++k) {
      const KeyColumn& c = layout.columns[k];
      if ((mask >> k & 1) != 0)
        RETURN_IF_ERROR(c.decode(in, &row[c.position]));
      else
        RETURN_IF_ERROR(skip_key(c.type, in, c.descending));
      if (k == 31) break;
    }
    return {};
  }

  // The primary key's columns within a secondary entry.
  static Status primary_tail(const IndexLayout& layout, BytesView key, BytesView value,
                             BytesView* tail) {
    if (layout.extents) {
      ASSIGN_OR_RETURN(*tail, layout.extents->primary_columns(key));
      return {};
    }
    if (layout.unique) {
      uint64_t size = 0;
      if (value.empty() || value.front() != kIndexFormat) return corrupt_key(layout);
      value.remove_prefix(1);
      if (!take_varint(value, size) || size > value.size()) return corrupt_key(layout);
      *tail = value.substr(0, size);
      return {};
    }
    if (key.size() < layout.prefix.size()) return corrupt_key(layout);
    key.remove_prefix(layout.prefix.size());
    for (const KeyColumn& c : layout.columns) RETURN_IF_ERROR(skip_key(c.type, key, c.descending));
    *tail = key;
    return {};
  }

  static Status decode_extra(const IndexLayout& layout, BytesView value,
                             std::span<const uint32_t> wanted, std::span<Datum> row) {
    if (value.empty() || value.front() != kIndexFormat) return corrupt_key(layout);
    value.remove_prefix(1);
    uint64_t size = 0;
    if (layout.unique) {
      if (!take_varint(value, size) || size > value.size()) return corrupt_key(layout);
      value.remove_prefix(size);
    }
    for (const KeyColumn& c : layout.extra) {
      if (!take_varint(value, size) || (size > 0 && size - 1 > value.size()))
        return corrupt_key(layout);
      bool is_wanted = std::find(wanted.begin(), wanted.end(), c.position) != wanted.end();
      if (size == 0) {
        if (is_wanted) row[c.position] = Datum::null();
        continue;
      }
      if (is_wanted) {
        ASSIGN_OR_RETURN(row[c.position], decode_value(c.type.oid, value.substr(0, size - 1)));
      }
      value.remove_prefix(size - 1);
    }
    return {};
  }

  static Status corrupt_key(const IndexLayout& layout) {
    return corruption("entry of index " + layout.name);
  }

  TablePtr table_;
  std::vector<IndexLayout> indexes_;
  IndexLayout former_key_;         // without columns if there is none
  std::vector<StoredSlot> slots_;  // by row position
  std::vector<uint32_t> stored_;   // by slot: the row position
  std::vector<uint32_t> jsonb_positions_;
  range::ColumnSet stored_set_ = 0;
};

}  // namespace

// A leaseholder takes the n-th bit of stored_columns() for the n-th slot, and the last bit for all
// further slots. Later slots are not in the order of their columns, so they all count as that bit.
range::ColumnSet columns_behind(const TableDescriptor& table, uint32_t position) {
  if (position == xmin_position(table)) return range::kAllColumns;
  const bool later =
      position < table.columns.size() && has_later_slot(table, table.columns[position].id);
  return range::column_bit(position) | (later ? kLastColumnBit : 0);
}

bool is_in_former_key(const TableDescriptor& table, ColumnId column) {
  const auto& keys = table.former_key.columns;
  const auto key = std::ranges::find(keys, column, &IndexColumn::column);
  return table.has_former_key() && key != keys.end() && key_is_exact(key_type(table, *key));
}

void encode_index_key(const TableDescriptor& table, const IndexColumn& key, const Datum& value,
                      Bytes& out) {
  key_column(table, key).encode(value, out);
}

Status decode_index_key(const TableDescriptor& table, const IndexColumn& key, BytesView& in,
                        Datum* out) {
  return key_column(table, key).decode(in, out);
}

Datum make_row_id(const TableDescriptor& table, int64_t number) {
  if (!table.has_former_key()) return Datum::of_int(number);
  Bytes id(1, kRowIdTag);
  put_ordered_i64(number, id);
  return Datum::of_bytes(id);
}

std::shared_ptr<const RowCodec> RowCodec::create(TablePtr table) {
  return std::make_shared<RowCodecImpl>(std::move(table));
}

}  // namespace quorate::sql
