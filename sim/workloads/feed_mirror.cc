#include "sim/workloads/feed_mirror.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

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
  if (open_.size() > 1) cut_off_ = open_;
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
      RETURN_IF_ERROR(add(outer.lsn, outer.payload, message.kind == Message::Kind::kBegin));
  }
  if (message.kind == Message::Kind::kCommit) {
    const Status done = commit(message.end_lsn);
    if (!done.ok()) return done.with_context("at " + replication::lsn_text(message.end_lsn));
  }
  position_ = std::max(position_, streamed_);
  return Status();
}

Status FeedMirror::add(uint64_t lsn, BytesView payload, bool begins) {
  last_message_ = lsn;
  if (begins) {
    const bool resumes = !cut_off_.empty() && cut_off_[0].second == payload;
    delivered_ = resumes ? cut_off_.back().first : 0;
    open_ = resumes ? cut_off_ : Transaction{{lsn, Bytes(payload)}};
    return Status();
  }
  if (lsn <= delivered_) return Status();
  if (open_.size() > 1 && lsn <= open_.back().first)
    return internal_error("the LSNs of a transaction do not rise");
  open_.emplace_back(lsn, payload);
  return Status();
}

Status FeedMirror::check_stories(const Transaction& sent) {
  std::vector<int64_t> codes;
  for (const auto& [lsn, payload] : sent) {
    if (payload[0] != 'I') continue;
    Message message;
    RETURN_IF_ERROR(read_message(payload, &message));
    if (names_[message.relation_id] == "events") codes.push_back(mirrored_row(message.new_row)[1]);
  }
  for (size_t i = 0; i < codes.size(); ++i) {
    const auto event = static_cast<int64_t>(i % kEvents);
    if (codes.size() % kEvents != 0 ||
        codes[i] != event_code(codes[i - static_cast<size_t>(event)] / (kEvents + 1), event + 1))
      return internal_error(fmt::format("the events {} are no story", fmt::join(codes, ", ")));
  }
  if (std::ssize(codes) <= kEvents) return Status();
  return internal_error("two transactions are sent as one");
}

Status FeedMirror::commit(uint64_t end) {
  if (end <= std::exchange(streamed_, end))
    return internal_error("the stream had passed this commit");
  const Transaction sent = std::exchange(open_, {});
  if (end <= position_)
    return applied_[end] == sent ? Status() : internal_error("an earlier stream had other changes");
  applied_[end] = sent;
  RETURN_IF_ERROR(check_stories(sent));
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
