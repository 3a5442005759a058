// Codecs that let row locks, ON CONFLICT and foreign keys treat a partitioned table as one table.
#include "sql/catalog/inheritance.h"
#include "sql/catalog/xmin.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

class AddressCodec : public RowCodec {
 public:
  explicit AddressCodec(PartitionTreePtr tree) : tree_(std::move(tree)) {}

  const TableDescriptor& table() const override { return *tree_->top(); }
  range::ColumnSet stored_columns() const override { return 0; }
  std::span<const uint32_t> stored_positions() const override { return {}; }

  Status encode_primary_key(std::span<const Datum> row, Bytes* key) const override {
    return AddressCodec::encode_prefix(0, row, key);
  }
  Status encode_primary(std::span<const Datum> row, Bytes* key, Bytes*) const override {
    return AddressCodec::encode_prefix(0, row, key);
  }
  Status encode_prefix(size_t, std::span<const Datum> values, Bytes* key) const override {
    key->assign(PartitionLeaf::key_in(values.back()));
    return {};
  }
  Status decode_primary(BytesView key, BytesView value, std::span<const uint32_t> wanted,
                        std::span<Datum> row) const override {
    const PartitionLeaf& leaf = leaf_of(key);
    std::vector<uint32_t> here, there;
    for (uint32_t c : wanted) {
      if (c == leaf.columns.size()) {
        row[c] = leaf.address(key);
      } else if (c == xmin_position(table())) {
        row[c] = Datum::of_int(xmin_of(value));
      } else if (is_family(table()) && c == first_extra_column(table())) {
        row[c] = Datum::of_bytes(value);
      } else if (!table().columns[c].dropped) {
        here.push_back(c);
        there.push_back(leaf.columns[c]);
      }
    }
    std::vector<Datum> stored(leaf.codec->row_width());
    RETURN_IF_ERROR(leaf.codec->decode_primary(key, value, there, stored));
    for (size_t i = 0; i < here.size(); ++i) row[here[i]] = stored[there[i]];
    return {};
  }

  // `index` is a position in the leaf that `key` belongs to.
  std::string describe_key(size_t index, BytesView key, BytesView value,
                           const IoContext& io) const override {
    return leaf_of(key).codec->describe_key(index, key, value, io);
  }
  Status primary_key_of(size_t index, BytesView key, BytesView value,
                        Bytes* primary_key) const override {
    return leaf_of(key).codec->primary_key_of(index, key, value, primary_key);
  }

  bool index_covers(size_t, std::span<const uint32_t>) const override { return false; }
  Status encode_index(size_t, std::span<const Datum>, Bytes*, Bytes*) const override {
    UNREACHABLE("only leaves have index entries");
  }
  Status decode_index(size_t, BytesView, BytesView, std::span<const uint32_t>,
                      std::span<Datum>) const override {
    UNREACHABLE("only leaves have index entries");
  }

 protected:
  const PartitionLeaf& leaf_of(BytesView key) const {
    return tree_->leaves()[tree_->leaf_of_key(key)];
  }

  const PartitionTreePtr tree_;
};

class ReferencedCodec final : public AddressCodec {
 public:
  ReferencedCodec(PartitionTreePtr tree, std::shared_ptr<const RowCodec> top)
      : AddressCodec(std::move(tree)), top_(std::move(top)), stored_(top_->stored_columns()) {
    for (const PartitionLeaf& leaf : tree_->leaves())
      if (!leaf.same_layout || leaf.codec->stored_columns() != stored_) stored_ = 0;
  }

  const PartitionTree& tree() const { return *tree_; }
  range::ColumnSet stored_columns() const override { return stored_; }

  Status encode_prefix(size_t index, std::span<const Datum> values, Bytes* key) const override {
    const TableDescriptor& t = table();
    std::vector<Datum> row(row_width());
    for (size_t i = 0; i < values.size(); ++i)
      row[static_cast<size_t>(t.column(t.indexes[index].columns[i].column) - t.columns.data())] =
          values[i];
    // A unique key holds all partition keys, and none of them is an expression.
    const PartitionLevel* last = nullptr;
    ASSIGN_OR_RETURN(const uint32_t at, tree_->route(row, nullptr, &last));
    if (at == PartitionLeaf::kNone) return top_->encode_prefix(index, values, key);
    const PartitionLeaf& leaf = tree_->leaves()[at];
    CHECK(leaf.indexes[index] != PartitionLeaf::kNone);
    return leaf.codec->encode_prefix(leaf.indexes[index], values, key);
  }

  // Here `index` is a position in the top. A leaf may keep its rows in that index.
  Status primary_key_of(size_t index, BytesView key, BytesView value,
                        Bytes* primary_key) const override {
    const PartitionLeaf& leaf = leaf_of(key);
    if (leaf.indexes[index] != 0)
      return leaf.codec->primary_key_of(leaf.indexes[index], key, value, primary_key);
    primary_key->assign(key);
    return {};
  }

 private:
  const std::shared_ptr<const RowCodec> top_;
  range::ColumnSet stored_;
};

}  // namespace

std::shared_ptr<const RowCodec> address_codec(PartitionTreePtr tree) {
  return std::make_shared<AddressCodec>(std::move(tree));
}

Result<std::shared_ptr<const RowCodec>> referenced_codec(const CatalogPtr& catalog,
                                                         const TablePtr& table,
                                                         const PartitionTree::Codecs& codecs) {
  if (!table->partition_key) return codecs(table);
  ASSIGN_OR_RETURN(PartitionTreePtr tree, PartitionTree::build(catalog, table, codecs));
  return std::shared_ptr<const RowCodec>(
      std::make_shared<ReferencedCodec>(std::move(tree), codecs(table)));
}

const PartitionTree* referenced_tree(const RowCodec& codec) {
  if (!codec.table().partition_key) return nullptr;
  return &static_cast<const ReferencedCodec&>(codec).tree();
}

}  // namespace quorate::sql
