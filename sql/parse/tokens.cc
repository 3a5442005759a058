#include "sql/parse/tokens.h"

#include <absl/cleanup/cleanup.h>
#include <pg_query.h>

#include "base/memory.h"
#include "base/memory_account.h"
#include "base/work_meter.h"
#include "sql/parse/grammar.h"
#include "sql/parse/length.h"
#include "sql/parse/parse.h"
#include "sql/parse/passphrase.h"
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <span>
#include <string>

namespace quorate::sql {

namespace {

// The library can't pause.
constexpr size_t kScannedInPlaceMax = 128 * 1024;

// The scanner reports comments, gives no end for U&'...' and U&"...", and cuts their UESCAPE off.
std::vector<ScannedToken> whole_tokens(std::span<PgQuery__ScanToken* const> raw,
                                       std::string_view sql) {
  std::vector<ScannedToken> out;
  out.reserve(raw.size());
  for (size_t i = 0; i < raw.size(); ++i) {
    const PgQuery__ScanToken& t = *raw[i];
    if (t.token == PG_QUERY__TOKEN__SQL_COMMENT || t.token == PG_QUERY__TOKEN__C_COMMENT) continue;
    out.push_back({t.token, static_cast<size_t>(t.start), static_cast<size_t>(t.end),
                   t.keyword_kind != PG_QUERY__KEYWORD_KIND__NO_KEYWORD});
    if (t.token != PG_QUERY__TOKEN__USCONST && t.token != PG_QUERY__TOKEN__UIDENT) continue;
    if (i + 2 < raw.size() && raw[i + 1]->token == PG_QUERY__TOKEN__UESCAPE &&
        raw[i + 2]->token == PG_QUERY__TOKEN__SCONST) {
      i += 2;
      out.back().end = static_cast<size_t>(raw[i]->end);
    } else {
      const size_t next = i + 1 < raw.size() ? static_cast<size_t>(raw[i + 1]->start) : sql.size();
      out.back().end = sql.rfind(t.token == PG_QUERY__TOKEN__UIDENT ? '"' : '\'', next - 1) + 1;
    }
  }
  return out;
}

std::vector<ScannedToken> scan_here(std::string_view sql, Status* error) {
  if (Status length = check_length(sql); !length.ok()) {
    if (error != nullptr) *error = std::move(length);
    return {};
  }
  const std::string text(sql);
  {
    // The library does not check its allocations, so we try first whether they would succeed.
    constexpr size_t kScanBytesPerToken = 160, kBlockBytes = kLargeBlockBytes / 2;
    const AllocationLimit may_fail(AllocationLimit::kAnySize);
    std::vector<std::unique_ptr<char[]>> blocks(count_tokens(sql) * kScanBytesPerToken /
                                                kBlockBytes);
    for (auto& block : blocks) block = std::make_unique_for_overwrite<char[]>(kBlockBytes);
  }
  prepare_parser_thread();
  PgQueryScanResult raw = pg_query_scan(text.c_str());
  const absl::Cleanup free_raw = [&raw] { pg_query_free_scan_result(raw); };
  if (raw.error != nullptr && std::string_view(raw.error->message) == "out of memory")
    throw OutOfMemory(out_of_memory());
  std::vector<ScannedToken> out;
  if (raw.error == nullptr && raw.pbuf.len > 0) {
    PgQuery__ScanResult* result = pg_query__scan_result__unpack(
        nullptr, raw.pbuf.len, reinterpret_cast<const uint8_t*>(raw.pbuf.data));
    if (result == nullptr) throw OutOfMemory(out_of_memory());
    const absl::Cleanup free_result = [result] {
      pg_query__scan_result__free_unpacked(result, nullptr);
    };
    out = whole_tokens({result->tokens, result->n_tokens}, sql);
  }
  if (raw.error != nullptr && error != nullptr)
    *error = without_passphrase(parse_error(raw.error->message, raw.error->cursorpos), sql);
  return out;
}

}  // namespace

std::vector<ScannedToken> scan_tokens(std::string_view sql, Status* error) {
  count_work(kByteWork * sql.size());  // a parse that nobody waits for ends between two scans
  if (sql.size() <= kScannedInPlaceMax) return scan_here(sql, error);
  Result<MemoryHold> hold = hold_memory(check_length(sql).ok() ? library_bytes(sql) : 0);
  if (!hold.ok()) throw OutOfMemory(hold.status());
  auto scanned = apart([text = copy_counted(sql), hold = std::move(*hold)] {
    std::pair<std::vector<ScannedToken>, Status> out;
    out.first = scan_here(text, &out.second);
    return out;
  });
  if (error != nullptr && !scanned.second.ok()) *error = std::move(scanned.second);
  return std::move(scanned.first);
}

}  // namespace quorate::sql
