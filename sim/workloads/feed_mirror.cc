#include "sim/workloads/feed_mirror.h"

#include <fmt/format.h>

#include "check/sql_workload.h"
#include "replication/lsn.h"

namespace quorate::sim {
namespace {

FeedMirror::Row mirrored_row(const std::vector<pgwire::pgoutput::Value>& values) {
  FeedMirror::Row row{};
  for (size_t i = 0; i < row.size(); ++i) row[i] = check::sql_int(std::string(values.at(i).bytes));
  return row;
}

}  // namespace

void FeedMirror::begin_stream() {
  open_.clear();
  names_.clear();
  streamed_ = 0;
}

Status FeedMirror::take(BytesView data) {
  ASSIGN_OR_RETURN(const auto outer, pgwire::pgoutput::read_stream_message(data));
  Message message;
  if (outer.keepalive) {
    streamed_ = std::max(streamed_, outer.lsn);
  } else {
    RETURN_IF_ERROR(read_message(outer.payload, &message));
    if (message.kind == Message::Kind::kRelation)
      names_[message.relation_id] = message.relation.name;
    else
      open_.emplace_back(outer.lsn, outer.payload);
  }
  if (message.kind == Message::Kind::kCommit) {
    const Status done = commit(message.end_lsn);
    if (!done.ok()) return done.with_context("at " + replication::lsn_text(message.end_lsn));
  }
  position_ = std::max(position_, streamed_);
  return Status();
}

Status FeedMirror::commit(uint64_t end) {
  if (end <= std::exchange(streamed_, end))
    return internal_error("the stream had passed this commit");
  const Transaction sent = std::exchange(open_, {});
  if (end <= position_)
    return applied_[end] == sent ? Status() : internal_error("an earlier stream had other changes");
  applied_[end] = sent;
  for (const auto& [lsn, payload] : sent) {
    Message message;
    RETURN_IF_ERROR(read_message(payload, &message));
    RETURN_IF_ERROR(apply(message));
  }
  int64_t sum = 0;
  for (const auto& [name, rows] : tables_)
    for (const auto& [id, row] : rows) sum += row[2];
  return sum == 0 ? Status() : internal_error("a transaction is divided");
}

Status FeedMirror::apply(const Message& m) {
  if (m.kind == Message::Kind::kBegin || m.kind == Message::Kind::kCommit) return Status();
  if (m.kind == Message::Kind::kTruncate) {
    for (const uint32_t table : m.truncated) tables_[names_[table]].clear();
    return Status();
  }
  if (!names_.contains(m.relation_id)) return internal_error("a relation was not described");
  auto& rows = tables_[names_[m.relation_id]];
  if (m.kind != Message::Kind::kInsert) {
    const Row old = mirrored_row(m.old_row);
    const auto had = rows.extract(old[0]);
    if (had.empty() || had.mapped() != old)
      return internal_error(fmt::format("an earlier change of row {} is missing", old[0]));
  }
  if (m.kind == Message::Kind::kDelete) return Status();
  const Row row = mirrored_row(m.new_row);
  for (const auto& [id, other] : rows) {
    if (id == row[0] || other[1] == row[1])
      return internal_error(fmt::format("row {} takes a key of row {}", row[0], id));
  }
  rows[row[0]] = row;
  return Status();
}

}  // namespace quorate::sim
