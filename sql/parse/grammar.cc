#include "sql/parse/grammar.h"

#include <pg_query.h>
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <csetjmp>
#include <cstring>

#include "base/memory.h"
#include "runtime/large_stack.h"
#include "sql/parse/length.h"
#include "sql/parse/parse.h"

// The steps of pg_query_parse_protobuf(). The library exports them, but their header
// (pg_query_internal.h) needs those of PostgreSQL's server.
extern "C" {
struct PgQueryRawTree {
  void* tree;
  char* stderr_buffer;
  PgQueryError* error;
};
void* pg_query_enter_memory_context();
PgQueryRawTree pg_query_raw_parse(const char* input);
PgQueryProtobuf pg_query_nodes_to_protobuf(const void* tree);
void pg_query_exit_memory_context(void* context);
void pg_query_free_error(PgQueryError* error);
void FlushErrorState();
extern __thread sigjmp_buf* PG_exception_stack;
}

namespace quorate::sql {
namespace {

// The library gives no SQLSTATE. Errors that begin so are no syntax errors in PostgreSQL.
constexpr std::pair<std::string_view, SqlState> kGrammarStates[] = {
    {"a column list with SET ", sqlstate::kFeatureNotSupported},
    {"ALTER CONSTRAINT statement constraints cannot", sqlstate::kFeatureNotSupported},
    {"CHECK constraints cannot", sqlstate::kFeatureNotSupported},
    {"EXCLUDE constraints cannot", sqlstate::kFeatureNotSupported},
    {"FOREIGN KEY constraints cannot", sqlstate::kFeatureNotSupported},
    {"PRIMARY KEY constraints cannot", sqlstate::kFeatureNotSupported},
    {"TRIGGER constraints cannot", sqlstate::kFeatureNotSupported},
    {"UNIQUE constraints cannot", sqlstate::kFeatureNotSupported},
    {"MATCH PARTIAL not yet", sqlstate::kFeatureNotSupported},
    {"CREATE SCHEMA IF NOT EXISTS cannot", sqlstate::kFeatureNotSupported},
    {"WITH CHECK OPTION not supported", sqlstate::kFeatureNotSupported},
    {"aggregates cannot have output", sqlstate::kFeatureNotSupported},
    {"column number must be in range", sqlstate::kInvalidParameterValue},
    {"precision for type float must", sqlstate::kInvalidParameterValue},
    {"frame start", sqlstate::kWindowingError},
    {"frame end cannot", sqlstate::kWindowingError},
    {"role name \"none\" is reserved", sqlstate::kReservedName},
};
thread_local PgQuery__ParseResult converted_tree;
}  // namespace
}  // namespace quorate::sql

// pg_query_nodes_to_protobuf() builds the structs that we want, and then packs them: in time that
// grows with depth times size, into a buffer that it does not check. These two take the place of
// the library's own, so that we get the structs and nothing is packed.
extern "C" size_t pg_query__parse_result__get_packed_size(const PgQuery__ParseResult* tree) {
  quorate::sql::converted_tree = *tree;
  return 0;
}
extern "C" size_t pg_query__parse_result__pack(const PgQuery__ParseResult*, uint8_t*) { return 0; }

namespace quorate::sql {
namespace {

// Twice what the library takes where each token adds a level, as in 1 ISNULL ISNULL ISNULL.
constexpr size_t kGrammarStackPerToken = 160, kGrammarStackLeast = 256u << 10;

// One run of the library. Its tree lives as long as this does.
class GrammarRun {
 public:
  GrammarRun() = default;
  GrammarRun(const GrammarRun&) = delete;
  ~GrammarRun() {
    std::free(raw_.stderr_buffer);
    if (raw_.error != nullptr) pg_query_free_error(raw_.error);
    if (context_ != nullptr) pg_query_exit_memory_context(context_);
  }

  // As PG_TRY: outside the grammar, an error without a handler would end the process. The only such
  // error is a lack of memory.
  [[gnu::noinline]] void run(const char* sql) {
    sigjmp_buf handler;
    if (sigsetjmp(handler, 0) == 0) {
      PG_exception_stack = &handler;
      steps(sql);
    } else {
      FlushErrorState();
    }
    PG_exception_stack = nullptr;
  }

  Status outcome() const {
    if (!ended_) return out_of_memory();
    if (raw_.error == nullptr) return {};
    const std::string_view message = raw_.error->message;
    if (message == "out of memory") return out_of_memory();
    if (message.starts_with("memory exhausted")) return too_deep();  // the grammar's own stack
    // Unlike the locations in trees, this one counts characters.
    Status error = parse_error(message, std::max(raw_.error->cursorpos, 0));
    for (const auto& [start, state] : kGrammarStates)
      if (message.starts_with(start))
        return invalid_argument(error.message(), state).with_position(error.fields().position);
    // The library leaves hints out.
    if (message == "subquery in FROM must have an alias")
      return std::move(error).with_hint("For example, FROM (SELECT ...) [AS] foo.");
    if (message == "VALUES in FROM must have an alias")
      return std::move(error).with_hint("For example, FROM (VALUES ...) [AS] foo.");
    return error;
  }

 private:
  [[gnu::noinline]] void steps(const char* sql) {
    converted_tree = {};
    context_ = pg_query_enter_memory_context();
    raw_ = pg_query_raw_parse(sql);
    if (raw_.error == nullptr) std::free(pg_query_nodes_to_protobuf(raw_.tree).data);
    ended_ = true;
  }

  void* context_ = nullptr;
  PgQueryRawTree raw_{};
  bool ended_ = false;
};

// Copies the library's tree into our memory, as unpacking would have made it.
class TreeCopier {
 public:
  explicit TreeCopier(std::pmr::memory_resource* memory) : memory_(memory) {}

  ProtobufCMessage* copy(const ProtobufCMessage& from, size_t depth) {
    const ProtobufCMessageDescriptor& d = *from.descriptor;
    auto* const out = static_cast<ProtobufCMessage*>(duplicate(&from, d.sizeof_message));
    // A Node only says which of some 240 kinds it holds, and is no level.
    if (&d == &pg_query__node__descriptor) {
      const auto kind = static_cast<unsigned>(reinterpret_cast<PgQuery__Node*>(out)->node_case);
      if (const auto* field = protobuf_c_message_descriptor_get_field(&d, kind))
        copy_field(*field, out, depth);
      return out;
    }
    if (depth == kTreeDepthMax) throw Refusal(too_deep());
    check_stack();
    for (unsigned i = 0; i < d.n_fields; ++i) copy_field(d.fields[i], out, depth + 1);
    return out;
  }

 private:
  template <class T>
  static T& member(ProtobufCMessage* message, unsigned offset) {
    return *reinterpret_cast<T*>(reinterpret_cast<char*>(message) + offset);
  }

  void* duplicate(const void* from, size_t bytes, size_t alignment = alignof(void*)) {
    return std::memcpy(memory_->allocate(bytes, alignment), from, bytes);
  }

  void copy_field(const ProtobufCFieldDescriptor& f, ProtobufCMessage* in, size_t depth) {
    if ((f.flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 &&
        member<uint32_t>(in, f.quantifier_offset) != f.id)
      return;
    if (f.label == PROTOBUF_C_LABEL_REPEATED) {
      const size_t count = member<size_t>(in, f.quantifier_offset);
      auto& items = member<ProtobufCMessage**>(in, f.offset);
      CHECK(count == 0 || f.type == PROTOBUF_C_TYPE_MESSAGE);
      items = count == 0 ? nullptr
                         : static_cast<ProtobufCMessage**>(duplicate(items, count * sizeof(void*)));
      for (size_t i = 0; i < count; ++i) items[i] = copy(*items[i], depth);
    } else if (f.type == PROTOBUF_C_TYPE_MESSAGE) {
      auto& child = member<ProtobufCMessage*>(in, f.offset);
      if (child != nullptr) child = copy(*child, depth);
    } else if (f.type == PROTOBUF_C_TYPE_STRING) {
      auto& text = member<const char*>(in, f.offset);
      text = text == nullptr || *text == '\0'
                 ? ""
                 : static_cast<const char*>(duplicate(text, std::strlen(text) + 1, 1));
    }
  }

  std::pmr::memory_resource* const memory_;
};

}  // namespace

// The library ends the process if it can't have its first two blocks on a thread, which may have just
// started. What a thread has freed stays in its own cache of the allocator, so no other takes it.
void prepare_parser_thread() {
  constexpr size_t kFirstBlockBytes = 8192;
  thread_local bool prepared = false;
  if (prepared) return;
  {
    std::unique_ptr<void, void (*)(void*)> blocks[] = {{nullptr, std::free}, {nullptr, std::free}};
    for (auto& block : blocks) block.reset(memory_internal::allocate_slowly(kFirstBlockBytes));
  }
  pg_query_init();
  prepared = true;
}

Result<PgQuery__ParseResult*> run_grammar(const std::string& sql,
                                          std::pmr::memory_resource* memory) {
  return within_limits(AllocationLimit::kAnySize, [&]() -> Result<PgQuery__ParseResult*> {
    constexpr size_t kUncountedBytesMax = 4096;
    const size_t tokens = sql.size() <= kUncountedBytesMax ? sql.size() : count_tokens(sql);
    prepare_parser_thread();
    GrammarRun grammar;
    runtime::run_with_stack(kGrammarStackLeast + tokens * kGrammarStackPerToken,
                            [&] { grammar.run(sql.c_str()); });
    RETURN_IF_ERROR(grammar.outcome());
    CHECK_MSG(converted_tree.base.descriptor != nullptr, "libpg_query has packed the tree itself");
    return reinterpret_cast<PgQuery__ParseResult*>(TreeCopier(memory).copy(converted_tree.base, 0));
  });
}

}  // namespace quorate::sql
