#include "storage/lmdb/key_chain.h"

#include <openssl/sha.h>

#include <vector>

#include "base/check.h"
#include "base/mark.h"
#include "base/span.h"

namespace quorate::storage {
namespace {

// Frozen: on disk.
constexpr size_t kLinkBytes = 511;  // LMDB's longest key; every stored key of this size is a link
constexpr BytesView kNodes = "\xff";
constexpr size_t kSharedNameBytes = 8;

// The prefix of the stored keys in the node behind a link. Users choose keys, so the hash must
// resist them. All nodes below one first link begin alike, and so lie on neighbouring pages.
Bytes node_behind(BytesView link) {
  Bytes node(kNodes.size() + SHA256_DIGEST_LENGTH, kNodes.front());
  const unsigned char* hashed =
      SHA256(reinterpret_cast<const unsigned char*>(link.data()), link.size(),
             reinterpret_cast<unsigned char*>(node.data()) + kNodes.size());
  CHECK(hashed != nullptr);
  if (link.starts_with(kNodes)) link.copy(node.data(), kNodes.size() + kSharedNameBytes);
  return node;
}

struct Link {
  Bytes stored, node;
};

// The stored key of `key`'s last piece. The links that lead to it are added to `links`.
Bytes cut_into_pieces(BytesView key, std::vector<Link>* links) {
  Bytes stored;
  while (stored.size() + key.size() >= kLinkBytes) {
    const size_t piece = kLinkBytes - stored.size();
    stored.append(key.substr(0, piece));
    key.remove_prefix(piece);
    links->push_back({stored, node_behind(stored)});
    stored = links->back().node;
  }
  stored.append(key);
  return stored;
}

template <class Source>
std::optional<BytesView> get_chained(Source& pieces, BytesView key) {
  if (key.size() < kLinkBytes) return pieces.get(key);
  std::vector<Link> links;
  return pieces.get(cut_into_pieces(key, &links));
}

class ChainCursor final : public CheckpointCursor {
 public:
  explicit ChainCursor(std::unique_ptr<CheckpointCursor> pieces) : pieces_(std::move(pieces)) {}

  bool seek(BytesView key) override {
    if (key.starts_with(kNodes)) return valid_ = false;
    return settle(pieces_->seek(enter(key)), true);
  }
  bool seek_before(BytesView key) override {
    if (key.empty() || key.starts_with(kNodes)) key = kNodes;
    return settle(pieces_->seek_before(enter(key)), false);
  }
  bool next() override { return valid_ && settle(pieces_->next(), true); }
  bool prev() override { return valid_ && settle(pieces_->prev(), false); }
  bool valid() const override { return valid_; }
  BytesView key() const override { return key_; }
  BytesView value() const override { return pieces_->value(); }

 private:
  // Where to look for `key`. Links on the way that are not there lead to empty nodes.
  BytesView enter(BytesView key) {
    links_.clear();
    if (key.size() < kLinkBytes) return key;
    sought_ = cut_into_pieces(key, &links_);
    return sought_;
  }

  // From where the inner cursor has come to, on to the nearest last piece: down links, and out of
  // nodes that have ended.
  bool settle(bool found, bool forward) {
    while (true) {
      const BytesView stored = found ? pieces_->key() : BytesView();
      const bool inside = found && (links_.empty() ? stored.front() != kNodes.front()
                                                   : stored.starts_with(links_.back().node));
      if (inside && stored.size() < kLinkBytes) {
        key_ = links_.empty() ? stored : join(stored);
        return valid_ = true;
      }
      if (inside) {
        links_.push_back({Bytes(stored), node_behind(stored)});
        const Bytes& node = links_.back().node;
        found = forward ? pieces_->seek(node) : pieces_->seek_before(prefix_successor(node));
        continue;
      }
      if (links_.empty()) return valid_ = false;
      const Bytes link = std::move(links_.back().stored);
      links_.pop_back();
      found = forward ? pieces_->seek(prefix_successor(link)) : pieces_->seek_before(link);
    }
  }

  BytesView join(BytesView last) {
    joined_.clear();
    size_t name_bytes = 0;
    for (const Link& link : links_) {
      joined_.append(link.stored, name_bytes);
      name_bytes = link.node.size();
    }
    return joined_.append(last.substr(name_bytes));
  }

  const std::unique_ptr<CheckpointCursor> pieces_;
  std::vector<Link> links_;  // to the node that it is in
  Bytes sought_, joined_;
  BytesView key_;
  bool valid_ = false;
};

class ChainReader final : public CheckpointReader {
 public:
  explicit ChainReader(std::unique_ptr<CheckpointReader> pieces) : pieces_(std::move(pieces)) {}
  std::optional<BytesView> get(BytesView key) override { return get_chained(*pieces_, key); }
  std::optional<BytesView> peek(BytesView key) override {
    if (key.size() < kLinkBytes) return pieces_->peek(key);
    std::vector<Link> links;
    return pieces_->peek(cut_into_pieces(key, &links));
  }
  std::unique_ptr<CheckpointCursor> cursor() override {
    return std::make_unique<ChainCursor>(pieces_->cursor());
  }
  Status status() const override { return pieces_->status(); }

 private:
  const std::unique_ptr<CheckpointReader> pieces_;
};

class ChainWriter final : public CheckpointWriter {
 public:
  ChainWriter(CheckpointWriter& pieces, PlantedBugs planted) : pieces_(pieces), planted_(planted) {}

  Status put(BytesView key, BytesView value) override {
    if (key.starts_with(kNodes)) return invalid_argument("a stored key has no valid keyspace");
    if (key.size() < kLinkBytes) return pieces_.put(key, value);
    MARK("storage: a long key is stored in pieces");
    std::vector<Link> links;
    const Bytes last = cut_into_pieces(key, &links);
    for (const Link& link : links) {
      if (!pieces_.get(link.stored)) RETURN_IF_ERROR(pieces_.put(link.stored, ""));
    }
    return pieces_.put(last, value);
  }

  void allow_blocks() override { pieces_.allow_blocks(); }
  Status apply(std::span<const StoredChange> changes) override {
    const bool all_short = std::ranges::all_of(changes, [](const StoredChange& change) {
      return change.key.size() < kLinkBytes && !change.key.starts_with(kNodes);
    });
    return all_short ? pieces_.apply(changes) : CheckpointWriter::apply(changes);
  }

  // safety: key-chain
  Status remove(BytesView key) override {
    if (key.size() < kLinkBytes) return pieces_.remove(key);
    std::vector<Link> links;
    RETURN_IF_ERROR(pieces_.remove(cut_into_pieces(key, &links)));
    for (; !links.empty(); links.pop_back()) {
      if (holds(links.back().node) && !planted_.has<"drop_shared_piece">()) break;
      RETURN_IF_ERROR(pieces_.remove(links.back().stored));
    }
    return Status();
  }

  Status remove_span(BytesView start, BytesView end) override {
    if (!holds(kNodes)) return pieces_.remove_span(start, end);
    // A cursor does not live over writes.
    constexpr size_t kKeysAtOnce = 256;
    std::vector<Bytes> doomed;
    for (Bytes from(start);; from = key_successor(doomed.back())) {
      doomed.clear();
      std::unique_ptr<CheckpointCursor> at = cursor();
      for (bool more = at->seek(from); more && doomed.size() < kKeysAtOnce; more = at->next()) {
        if (!end.empty() && at->key() >= end) break;
        doomed.emplace_back(at->key());
      }
      at.reset();
      RETURN_IF_ERROR(remove_all(doomed));
      if (doomed.size() < kKeysAtOnce) return Status();
    }
  }

  std::optional<BytesView> get(BytesView key) override { return get_chained(pieces_, key); }
  std::unique_ptr<CheckpointCursor> cursor() override {
    return std::make_unique<ChainCursor>(pieces_.cursor());
  }

 private:
  bool holds(BytesView prefix) {
    const std::unique_ptr<CheckpointCursor> at = pieces_.cursor();
    return at->seek(prefix) && at->key().starts_with(prefix);
  }

  CheckpointWriter& pieces_;
  const PlantedBugs planted_;
};

class ChainStore final : public CheckpointStore {
 public:
  ChainStore(std::unique_ptr<CheckpointStore> pieces, PlantedBugs planted)
      : pieces_(std::move(pieces)), planted_(planted) {}

  runtime::Task<Status> write(std::function<Status(CheckpointWriter&)> fill) override {
    return pieces_->write([fill = std::move(fill), planted = planted_](CheckpointWriter& pieces) {
      ChainWriter writer(pieces, planted);
      return fill(writer);
    });
  }
  std::unique_ptr<CheckpointReader> read() override {
    std::unique_ptr<CheckpointReader> reader = pieces_->read();
    const bool has_nodes = reader->cursor()->seek(kNodes);
    if (!has_nodes) return reader;
    return std::make_unique<ChainReader>(std::move(reader));
  }
  uint64_t used_bytes() const override { return pieces_->used_bytes(); }
  uint64_t free_bytes() const override { return pieces_->free_bytes(); }
  bool has_space_to_return() const override { return pieces_->has_space_to_return(); }

 private:
  const std::unique_ptr<CheckpointStore> pieces_;
  const PlantedBugs planted_;
};

}  // namespace

std::unique_ptr<CheckpointStore> with_long_keys(std::unique_ptr<CheckpointStore> pieces,
                                                PlantedBugs planted) {
  return std::make_unique<ChainStore>(std::move(pieces), planted);
}

}  // namespace quorate::storage
