// One SQL value without its type.
//
// A Datum is 24 bytes, cheap to move and to copy, and holds one of
//
//   null
//   bool      bool
//   int       int2 int4 int8, oid and reg*, xid, cid; date as days, timestamp and timestamptz as
//             microseconds, all since 2000-01-01; time as microseconds since midnight
//   double    float8; float4 as the double of its rounded value
//   bytes     all other types, in the form that type.h gives for each
//
// Which one a type uses is TypeInfo::rep. A Datum does not know its type; asking for another
// representation than the one it holds is a programming error (DCHECK).
//
// Bytes of up to 22 characters stand in the Datum itself. Longer ones are either *shared* (a
// counted heap block; the count is not atomic) or a *view* of memory that somebody else keeps:
// `Datum::view` allocates nothing, and is what scans and decoders hand out. Whoever keeps a Datum
// longer than its source lives calls `own()`. Copies of a view are views.
//
// Arrays and jsonb are searched by position or key. For that, shared bytes can keep an *opened* form
// beside them, and a changed array has only that form until somebody asks for its bytes. Bytes may also
// be followed by an *annex*, which is no part of the value but helps to read it.
//
// A *deferred* value has bytes that lie elsewhere. Asking for them loads them, which may wait on the
// caller's fiber, or throw a Refusal. Such a Datum must be resolved before it leaves its statement.
//
// One thread: because of the count, a shared Datum and its copies stay with one executor. To hand a
// value to another one pass `detach()`, which never shares, or read it there through
// `view(d.as_bytes())`.
#pragma once

#include <cstdint>
#include <cstring>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace quorate::sql {

class Datum {
 public:
  static constexpr size_t kInlineBytesMax = 22;

  // The form of a value that its type has made for searching it. Only that type knows what it is.
  class Opened {
   public:
    Opened() = default;
    Opened(const Opened&) = delete;
    virtual ~Opened() = default;
    // Of a Datum that of_opened() has made. They stay as long as this object.
    virtual BytesView bytes() = 0;
  };

  class Deferred;

  // Null.
  Datum() { word_.head.kind = Kind::kNull; }
  static Datum null() { return Datum(); }
  static Datum of_bool(bool v) {
    Datum d(Kind::kBool);
    d.word_.body.integer = v;
    return d;
  }
  static Datum of_int(int64_t v) {
    Datum d(Kind::kInt);
    d.word_.body.integer = v;
    return d;
  }
  static Datum of_double(double v) {
    Datum d(Kind::kDouble);
    d.word_.body.real = v;
    return d;
  }
  // Copies the bytes. At most 4 GiB - 1 (values are bounded far below by base/limits.h).
  static Datum of_bytes(BytesView v) {
    return v.size() <= kInlineBytesMax ? inline_bytes(v) : share(v, {});
  }
  static Datum of_bytes(BytesView v, BytesView annex) { return share(v, annex); }
  // `size` estimates that of its bytes.
  static Datum of_opened(std::unique_ptr<Opened> form, size_t size);
  // `size` is that of its bytes with their annex.
  static Datum of_deferred(std::unique_ptr<Deferred> source, size_t size);
  // Does not copy: `v` must outlive the Datum and its copies. Short bytes are copied inside all the
  // same.
  static Datum view(BytesView v, size_t annex_bytes = 0) {
    if (v.size() <= kInlineBytesMax) return inline_bytes(v);
    Datum d(Kind::kView);
    d.word_.body.size = static_cast<uint32_t>(v.size());
    d.word_.body.pointer = v.data();
    d.word_.body.annex_size = static_cast<uint32_t>(annex_bytes);
    return d;
  }

  Datum(const Datum& o) : word_(o.word_) {
    if (is_counted()) ++word_.body.shared->references;
  }
  Datum(Datum&& o) noexcept : word_(o.word_) { o.word_.head.kind = Kind::kNull; }
  Datum& operator=(const Datum& o) {
    if (this != &o) {
      if (o.is_counted()) ++o.word_.body.shared->references;
      release();
      word_ = o.word_;
    }
    return *this;
  }
  Datum& operator=(Datum&& o) noexcept {
    if (this != &o) {
      release();
      word_ = o.word_;
      o.word_.head.kind = Kind::kNull;
    }
    return *this;
  }
  ~Datum() { release(); }

  bool is_null() const { return word_.head.kind == Kind::kNull; }
  bool holds_bool() const { return word_.head.kind == Kind::kBool; }
  bool holds_int() const { return word_.head.kind == Kind::kInt; }
  bool holds_double() const { return word_.head.kind == Kind::kDouble; }
  bool holds_bytes() const { return word_.head.kind >= Kind::kInline; }
  // Bytes whose memory belongs to somebody else.
  bool is_view() const { return word_.head.kind == Kind::kView; }

  bool as_bool() const {
    DCHECK(holds_bool());
    return word_.body.integer != 0;
  }
  int64_t as_int() const {
    DCHECK(holds_int());
    return word_.body.integer;
  }
  double as_double() const {
    DCHECK(holds_double());
    return word_.body.real;
  }
  // Valid as long as this Datum is neither changed nor destroyed (short bytes stand inside it).
  BytesView as_bytes() const& {
    switch (word_.head.kind) {
      case Kind::kInline:
        return {word_.head.small, word_.head.small_size};
      case Kind::kView:
        return {word_.body.pointer, word_.body.size};
      case Kind::kShared:
        return {word_.body.shared->text, word_.body.size};
      default:
        return opened_bytes();
    }
  }
  BytesView as_bytes() && = delete;

  // That of as_bytes(), or an estimate of it. 0 for other representations.
  size_t byte_size() const {
    if (word_.head.kind == Kind::kInline) return word_.head.small_size;
    return word_.head.kind > Kind::kInline ? word_.body.size : 0;
  }
  // It follows as_bytes() in memory.
  BytesView annex() const {
    if (word_.head.kind == Kind::kDeferred) return loaded().annex();
    if (word_.head.kind != Kind::kView && word_.head.kind != Kind::kShared) return {};
    return {as_bytes().end(), word_.body.annex_size};
  }

  // Null: there is none.
  Opened* opened() const {
    if (!is_counted()) return nullptr;
    return word_.head.kind == Kind::kDeferred ? opened_if_loaded() : word_.body.shared->opened;
  }
  // Counts a search of bytes that have no opened form. True if they can keep one, have at least this
  // size, and were searched before.
  bool is_worth_opening(size_t least_bytes) const {
    if (word_.head.kind == Kind::kDeferred) return loaded().is_worth_opening(least_bytes);
    return word_.head.kind == Kind::kShared && word_.body.size >= least_bytes &&
           word_.body.shared->opened == nullptr && word_.body.shared->searches++ > 0;
  }
  // All copies of this Datum get it.
  void keep_opened(std::unique_ptr<Opened> form) const {
    const Datum& owner = word_.head.kind == Kind::kDeferred ? loaded() : *this;
    delete std::exchange(owner.word_.body.shared->opened, form.release());
  }

  // Null: it is an ordinary value.
  Deferred* deferred() const;
  // Makes a deferred value an ordinary one.
  void resolve() {
    if (word_.head.kind == Kind::kDeferred) *this = Datum(loaded());
  }

  // The same value, kept alive by itself: copies the bytes of a view, shares what is shared.
  Datum own() const& { return is_view() ? share(as_bytes(), annex()) : *this; }
  Datum own() && { return is_view() ? share(as_bytes(), annex()) : std::move(*this); }
  // A copy that shares nothing with this one, fit for another executor.
  Datum detach() const { return word_.head.kind >= Kind::kView ? of_bytes(as_bytes()) : *this; }
  // Heap bytes that this Datum keeps alive; for memory accounting.
  size_t heap_bytes() const {
    return is_counted() ? word_.body.size + word_.body.annex_size + sizeof(Shared) : 0;
  }

 private:
  // The order matters: holds_bytes() and detach() compare.
  enum class Kind : uint8_t {
    kNull,
    kBool,
    kInt,
    kDouble,
    kInline,
    kView,
    kShared,
    kOpened,
    kDeferred,
  };
  struct Shared {
    uint32_t references, searches;
    Opened* opened;  // owned
    char text[];     // NOLINT: the bytes follow
  };
  struct Head {
    Kind kind;
    uint8_t small_size;
    char small[kInlineBytesMax];
  };
  struct Body {
    Kind kind;
    uint32_t size;
    union {
      int64_t integer;
      double real;
      const char* pointer;
      Shared* shared;
    };
    uint32_t annex_size;
  };
  union Word {
    Head head;
    Body body;
  };

  explicit Datum(Kind kind) { word_.head.kind = kind; }
  static Datum inline_bytes(BytesView v) {
    Datum d(Kind::kInline);
    d.word_.head.small_size = static_cast<uint8_t>(v.size());
    if (!v.empty()) std::memcpy(d.word_.head.small, v.data(), v.size());
    return d;
  }
  static Datum share(BytesView v, BytesView annex);
  bool is_counted() const { return word_.head.kind >= Kind::kShared; }
  BytesView opened_bytes() const;
  const Datum& loaded() const;
  Opened* opened_if_loaded() const;
  void release() {
    if (is_counted()) release_shared();
  }
  void release_shared();

  Word word_;
};

static_assert(sizeof(Datum) == 24);

class Datum::Deferred : public Datum::Opened {
 public:
  bool is_loaded() const { return !value_.is_null(); }
  const Datum& value() {
    if (!is_loaded()) load();
    return value_;
  }
  BytesView bytes() override { return value().as_bytes(); }
  // Up to `size` of its bytes, for which the others need not be loaded.
  virtual Datum part(size_t offset, size_t size) = 0;

 protected:
  // Sets value_.
  virtual void load() = 0;
  Datum value_;
};

inline Datum::Deferred* Datum::deferred() const {
  return word_.head.kind == Kind::kDeferred ? static_cast<Deferred*>(word_.body.shared->opened)
                                            : nullptr;
}

}  // namespace quorate::sql
