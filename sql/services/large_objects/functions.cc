#include "sql/services/large_objects/functions.h"

#include "base/mark.h"
#include "base/memory.h"
#include "base/work_meter.h"
#include "runtime/fiber.h"
#include "sql/exec/row_group.h"
#include "sql/services/functions.h"
#include "sql/services/large_objects/access.h"
#include "sql/services/large_objects/descriptors.h"
#include "sql/system/comments.h"

namespace quorate::sql::large_objects {
namespace {

// The modes of lo_open(), and the origins of lo_lseek().
constexpr int64_t kOpenToWrite = 0x20000, kOpenToRead = 0x40000;
enum Whence : int64_t { kFromStart = 0, kFromPosition = 1, kFromEnd = 2 };

// One call of a function. Like a routine, it runs statements inside the statement that calls it.
class LargeObjectCall {
 public:
  explicit LargeObjectCall(SessionServices& services) : s_(services.session), access_(services) {}

  Result<Datum> lo_create(Args a) { return create("lo_create()", oid_in(a[0]), {}); }
  Result<Datum> lo_creat(Args) { return create("lo_creat()", 0, {}); }
  Result<Datum> lo_from_bytea(Args a) {
    return create("lo_from_bytea()", oid_in(a[0]), a[1].as_bytes());
  }

  Result<Datum> lo_unlink(Args a) {
    RETURN_IF_ERROR(check_writable("lo_unlink()"));
    ASSIGN_OR_RETURN(const Header object, access_.lock(oid_in(a[0])));
    RETURN_IF_ERROR(access_.require_owner(object));
    descriptors().close_all_of(object.oid);
    RETURN_IF_ERROR(access_.store().remove(object));
    return Datum::of_int(1);
  }

  Result<Datum> lo_get(Args a) {
    ASSIGN_OR_RETURN(const Header object, access_.find(oid_in(a[0])));
    RETURN_IF_ERROR(access_.require(object, privilege::kSelect));
    if (a.size() == 1) return read(access_.store(), object, 0, object.size);
    if (a[2].as_int() < 0) return invalid_argument("requested length cannot be negative");
    RETURN_IF_ERROR(check_position(a[1].as_int()));
    return read(access_.store(), object, a[1].as_int(), a[2].as_int());
  }

  Result<Datum> lo_put(Args a) {
    RETURN_IF_ERROR(check_writable("lo_put()"));
    ASSIGN_OR_RETURN(const Header object, access_.lock(oid_in(a[0])));
    RETURN_IF_ERROR(access_.require(object, privilege::kSelect));
    RETURN_IF_ERROR(access_.require(object, privilege::kUpdate));
    RETURN_IF_ERROR(check_position(a[1].as_int()));
    RETURN_IF_ERROR(write(object, a[1].as_int(), a[2].as_bytes()));
    return void_value();
  }

  // --- through descriptors, whose privileges are checked when they are opened ---

  Result<Datum> lo_open(Args a) {
    const int64_t mode = a[1].as_int();
    const bool writes = (mode & kOpenToWrite) != 0;
    if (writes) RETURN_IF_ERROR(check_writable("lo_open(INV_WRITE)"));
    if (!writes && (mode & kOpenToRead) == 0)
      return invalid_argument(fmt::format("invalid flags for opening a large object: {}", mode));
    ASSIGN_OR_RETURN(const Header object, access_.find(oid_in(a[0])));
    RETURN_IF_ERROR(access_.require(object, privilege::kSelect));
    if (writes) RETURN_IF_ERROR(access_.require(object, privilege::kUpdate));
    ASSIGN_OR_RETURN(const int32_t number,
                     descriptors().open({.oid = object.oid,
                                         .writes = writes,
                                         .snapshot = s_.transaction.txn->read_timestamp(),
                                         .stamp = object.stamp}));
    return Datum::of_int(number);
  }

  Result<Datum> lo_close(Args a) {
    RETURN_IF_ERROR(descriptors().get(a[0].as_int()).status());
    descriptors().close(a[0].as_int());
    return Datum::of_int(0);
  }

  Result<Datum> loread(Args a) {
    ASSIGN_OR_RETURN(const Descriptor d, descriptors().get(a[0].as_int()));
    ASSIGN_OR_RETURN(const Header object, seen_through(d));
    ASSIGN_OR_RETURN(Datum bytes, read(past_store_ ? *past_store_ : access_.store(), object,
                                       d.position, a[1].as_int()));
    descriptors().seek(a[0].as_int(), d.position + std::ssize(bytes.as_bytes()));
    return bytes;
  }

  Result<Datum> lowrite(Args a) {
    RETURN_IF_ERROR(check_writable("lowrite()"));
    ASSIGN_OR_RETURN(const Descriptor d, writing_descriptor(a[0].as_int()));
    ASSIGN_OR_RETURN(const Header object, access_.lock(d.oid));
    const BytesView data = a[1].as_bytes();
    RETURN_IF_ERROR(write(object, d.position, data));
    descriptors().seek(a[0].as_int(), d.position + std::ssize(data));
    return Datum::of_int(std::ssize(data));
  }

  Result<Datum> lo_lseek64(Args a) {
    ASSIGN_OR_RETURN(const Descriptor d, descriptors().get(a[0].as_int()));
    const int64_t whence = a[2].as_int();
    int64_t origin = whence == kFromPosition ? d.position : 0;
    if (whence == kFromEnd) {
      ASSIGN_OR_RETURN(const Header object, seen_through(d));
      origin = object.size;
    } else if (whence != kFromStart && whence != kFromPosition) {
      return invalid_argument(fmt::format("invalid whence setting: {}", whence));
    }
    const auto position =
        static_cast<int64_t>(static_cast<uint64_t>(origin) + static_cast<uint64_t>(a[1].as_int()));
    RETURN_IF_ERROR(check_position(position));
    descriptors().seek(a[0].as_int(), position);
    return Datum::of_int(position);
  }
  Result<Datum> lo_lseek(Args a) { return as_int4("lo_lseek", lo_lseek64(a), a[0]); }

  Result<Datum> lo_tell64(Args a) {
    ASSIGN_OR_RETURN(const Descriptor d, descriptors().get(a[0].as_int()));
    return Datum::of_int(d.position);
  }
  Result<Datum> lo_tell(Args a) { return as_int4("lo_tell", lo_tell64(a), a[0]); }

  Result<Datum> lo_truncate(Args a) { return truncate("lo_truncate()", a); }
  Result<Datum> lo_truncate64(Args a) { return truncate("lo_truncate64()", a); }

 private:
  static Oid oid_in(const Datum& d) { return static_cast<Oid>(d.as_int()); }

  static Status check_position(int64_t position) {
    if (position >= 0 && position <= kLargeObjectBytesMax) return {};
    return invalid_argument(fmt::format("invalid large object seek target: {}", position));
  }

  static Result<Datum> as_int4(std::string_view function, Result<Datum> position,
                               const Datum& descriptor) {
    if (!position.ok() || position->as_int() <= INT32_MAX) return position;
    return invalid_argument(fmt::format("{} result out of range for large-object descriptor {}",
                                        function, descriptor.as_int()),
                            sqlstate::kNumericValueOutOfRange);
  }

  Descriptors& descriptors() { return s_.transaction.participants.join<Descriptors>(s_); }

  Status check_writable(std::string_view function) const {
    if (!s_.transaction.is_read_only()) return {};
    return failed_precondition(
        fmt::format("cannot execute {} in a read-only transaction", function),
        sqlstate::kReadOnlySqlTransaction);
  }

  Result<Descriptor> writing_descriptor(int64_t number) {
    ASSIGN_OR_RETURN(const Descriptor d, descriptors().get(number));
    if (d.writes) return d;
    return failed_precondition(
        fmt::format("large object descriptor {} was not opened for writing", number),
        sqlstate::kObjectNotInPrerequisiteState);
  }

  // The object as the descriptor shows it. Sets past_store_ if that is no longer its present state.
  Result<Header> seen_through(const Descriptor& d) {
    Result<Header> now = access_.find(d.oid);
    const bool changed =
        now.ok() ? now->stamp != d.stamp : now.status().sqlstate() == sqlstate::kUndefinedObject;
    if (d.writes || !changed) return now;
    past_ = s_.node.client.begin({.read_only = true, .as_of = d.snapshot});
    past_->set_cancel(s_.cancel);
    past_->begin_statement();
    past_store_.emplace(past_.get(), access_.tables(), s_.present());
    ASSIGN_OR_RETURN(Header then, past_store_->find(d.oid));
    MARK_IF(then.stamp == d.stamp, "sql: a large object is read as it was when it was opened");
    if (then.exists && then.stamp == d.stamp) return then;
    // What was opened was this transaction's own change, which no other snapshot has.
    return unimplemented("reading a large object as it was between two changes of one transaction")
        .with_hint("Open it again, or open it for writing to see all changes.");
  }

  Result<Datum> read(Store& store, const Header& object, int64_t offset, int64_t wanted) {
    const int64_t length = std::max<int64_t>(0, std::min(wanted, object.size - offset));
    if (static_cast<uint64_t>(length) > std::min<uint64_t>(s_.eval.io.memory_limit, kReadBytesMax))
      return resource_exhausted("large object read request is too large",
                                sqlstate::kProgramLimitExceeded);
    ASSIGN_OR_RETURN(const Bytes bytes, store.read(object.oid, offset, length));
    return Datum::of_bytes(bytes);
  }

  Status write(const Header& object, int64_t offset, BytesView data) {
    if (offset + std::ssize(data) > kLargeObjectBytesMax)
      return invalid_argument(
          fmt::format("invalid large object write request size: {}", data.size()));
    return access_.store().write(access_.restamped(object), offset, data);
  }

  Result<Datum> create(std::string_view function, Oid oid, BytesView data) {
    RETURN_IF_ERROR(check_writable(function));
    ASSIGN_OR_RETURN(const Header object, access_.create(oid));
    RETURN_IF_ERROR(write(object, 0, data));
    return Datum::of_int(object.oid);
  }

  Result<Datum> truncate(std::string_view function, Args a) {
    RETURN_IF_ERROR(check_writable(function));
    ASSIGN_OR_RETURN(const Descriptor d, writing_descriptor(a[0].as_int()));
    const int64_t size = a[1].as_int();
    if (size < 0 || size > kLargeObjectBytesMax)
      return invalid_argument(fmt::format("invalid large object truncation target: {}", size));
    ASSIGN_OR_RETURN(const Header object, access_.lock(d.oid));
    RETURN_IF_ERROR(access_.store().truncate(access_.restamped(object), size));
    return Datum::of_int(0);
  }

  // Of one call. Larger objects are read in parts.
  static constexpr uint64_t kReadBytesMax = limits::kValueBytesMax;

  SessionContext& s_;
  Access access_;
  std::unique_ptr<txn::Transaction> past_;
  std::optional<Store> past_store_;
};

template <auto kMethod>
Result<Datum> call_on_large_objects(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  if (!session.may_wait()) return unimplemented("a function on large objects in this place");
  if (session.runner.row_group != nullptr) session.runner.row_group->dissolve();
  const AllocationLimit::Lifted lifted;  // of the calling expression
  const TypeScope no_types(nullptr);
  const Interruptible between_statements(false);
  Datum result;
  const Status done = session.routines->host.nested([&]() -> Status {
    LargeObjectCall call(services);
    ASSIGN_OR_RETURN(result, (call.*kMethod)(args));
    return {};
  });
  RETURN_IF_ERROR(done);
  return result;
}

template <auto kMethod>
constexpr FunctionInfo large_object_function(Oid oid, std::string_view name, Oid result,
                                             TypeList args) {
  FunctionInfo f = session_function<call_on_large_objects<kMethod>>(oid, name, result, args);
  f.runs_queries = true;
  return f;
}

runtime::Task<Result<Datum>> comment_on_large_object(SessionContext* session, Oid oid) {
  CO_ASSIGN_OR_RETURN(const auto comments, co_await read_comments(session, oid));
  co_return comments.empty() ? Datum::null() : Datum::of_bytes(comments[0].second);
}

// The comments on all other objects are in the catalog.
Result<Datum> description_in_catalog(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  if (args[1].as_bytes() != "pg_largeobject") return system::comment_in_catalog(session.eval, args);
  const auto oid = static_cast<Oid>(args[0].as_int());
  return session.await(comment_on_large_object(&session, oid));
}

using Call = LargeObjectCall;
using oid::kBytea, oid::kInt4, oid::kInt8, oid::kOid;

constexpr FunctionInfo kLargeObjectFunctions[] = {
    // clang-format off
    large_object_function<&Call::lo_create>(715, "lo_create", kOid, {kOid}),
    large_object_function<&Call::lo_open>(952, "lo_open", kInt4, {kOid, kInt4}),
    large_object_function<&Call::lo_close>(953, "lo_close", kInt4, {kInt4}),
    large_object_function<&Call::loread>(954, "loread", kBytea, {kInt4, kInt4}),
    large_object_function<&Call::lowrite>(955, "lowrite", kInt4, {kInt4, kBytea}),
    large_object_function<&Call::lo_lseek>(956, "lo_lseek", kInt4, {kInt4, kInt4, kInt4}),
    large_object_function<&Call::lo_creat>(957, "lo_creat", kOid, {kInt4}),
    large_object_function<&Call::lo_tell>(958, "lo_tell", kInt4, {kInt4}),
    large_object_function<&Call::lo_unlink>(964, "lo_unlink", kInt4, {kOid}),
    large_object_function<&Call::lo_truncate>(1004, "lo_truncate", kInt4, {kInt4, kInt4}),
    large_object_function<&Call::lo_lseek64>(3170, "lo_lseek64", kInt8, {kInt4, kInt8, kInt4}),
    large_object_function<&Call::lo_tell64>(3171, "lo_tell64", kInt8, {kInt4}),
    large_object_function<&Call::lo_truncate64>(3172, "lo_truncate64", kInt4, {kInt4, kInt8}),
    large_object_function<&Call::lo_from_bytea>(3457, "lo_from_bytea", kOid, {kOid, kBytea}),
    large_object_function<&Call::lo_get>(3458, "lo_get", kBytea, {kOid}),
    large_object_function<&Call::lo_get>(3459, "lo_get", kBytea, {kOid, kInt8, kInt4}),
    large_object_function<&Call::lo_put>(3460, "lo_put", oid::kVoid, {kOid, kInt8, kBytea}),
    session_function<description_in_catalog>(1215, "obj_description", oid::kText, {kOid, oid::kName},
                                             {.volatility = Volatility::kStable, .waits_seldom = true}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> functions() { return kLargeObjectFunctions; }

}  // namespace quorate::sql::large_objects
