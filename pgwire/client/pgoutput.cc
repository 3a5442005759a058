#include "pgwire/client/pgoutput.h"

#include "pgwire/field_reader.h"

namespace quorate::pgwire::pgoutput {
namespace {

Status read_tuple(FieldReader& in, std::vector<Value>* row) {
  for (size_t left = in.u16(); left > 0; --left) {
    Value& value = row->emplace_back();
    value.kind = static_cast<Value::Kind>(in.byte());
    if (value.kind == Value::Kind::kText || value.kind == Value::Kind::kBinary)
      value.bytes = in.bytes(in.u32());
    else if (value.kind != Value::Kind::kNull && value.kind != Value::Kind::kUnchanged)
      return violation("invalid column value in logical replication message");
  }
  return Status();
}

Status read_change(FieldReader& in, Message* out) {
  out->relation_id = in.u32();
  out->old_row.clear();
  out->new_row.clear();
  char part = in.byte();
  out->has_old = out->kind != Message::Kind::kInsert && (part == 'K' || part == 'O');
  if (out->has_old) {
    RETURN_IF_ERROR(read_tuple(in, &out->old_row));
    if (out->kind == Message::Kind::kDelete) return Status();
    part = in.byte();
  }
  if (part != 'N' || out->kind == Message::Kind::kDelete)
    return violation("missing row in logical replication message");
  return read_tuple(in, &out->new_row);
}

void read_relation(FieldReader& in, Relation* out) {
  out->schema = in.string();
  if (out->schema.empty()) out->schema = "pg_catalog";
  out->name = in.string();
  out->identity = in.byte();
  out->columns.clear();
  for (size_t left = in.u16(); left > 0 && !in.bad(); --left) {
    Column& column = out->columns.emplace_back();
    column.is_key = (in.byte() & 1) != 0;
    column.name = in.string();
    column.type = in.u32();
    column.modifier = static_cast<int32_t>(in.u32());
  }
}

void read_truncate(FieldReader& in, Message* out) {
  const uint32_t count = in.u32();
  const char options = in.byte();
  out->cascades = (options & 1) != 0;
  out->restarts_identity = (options & 2) != 0;
  out->truncated.clear();
  while (out->truncated.size() < count && !in.bad()) out->truncated.push_back(in.u32());
}

}  // namespace

Result<StreamMessage> read_stream_message(BytesView data) {
  FieldReader in(data);
  const char type = in.byte();
  if (type != 'w' && type != 'k') return violation("invalid replication message type");
  StreamMessage out{.keepalive = type == 'k', .lsn = in.u64()};
  if (!out.keepalive) in.u64();
  out.sent = static_cast<int64_t>(in.u64());
  if (out.keepalive)
    out.wants_reply = in.byte() != 0;
  else
    out.payload = in.bytes(in.left());
  RETURN_IF_ERROR(check_done(in));
  return out;
}

Bytes status_update(uint64_t received, uint64_t flushed, int64_t now, bool wants_reply) {
  Bytes out(1, 'r');
  for (const uint64_t word : {received, flushed, flushed, static_cast<uint64_t>(now)}) {
    put_int32(out, static_cast<int32_t>(word >> 32));
    put_int32(out, static_cast<int32_t>(word));
  }
  out.push_back(static_cast<char>(wants_reply));
  return out;
}

Status read_message(BytesView payload, Message* out) {
  using Kind = Message::Kind;
  FieldReader in(payload);
  out->kind = static_cast<Kind>(in.byte());
  switch (out->kind) {
    case Kind::kBegin:
      out->commit_lsn = in.u64();
      out->committed = static_cast<int64_t>(in.u64());
      out->xid = in.u32();
      break;
    case Kind::kCommit:
      in.byte();
      out->commit_lsn = in.u64();
      out->end_lsn = in.u64();
      out->committed = static_cast<int64_t>(in.u64());
      break;
    case Kind::kRelation:
      out->relation_id = in.u32();
      read_relation(in, &out->relation);
      break;
    case Kind::kInsert:
    case Kind::kUpdate:
    case Kind::kDelete:
      RETURN_IF_ERROR(read_change(in, out));
      break;
    case Kind::kTruncate:
      read_truncate(in, out);
      break;
    case Kind::kType:
    case Kind::kOrigin:
      return Status();
    default:
      return violation("invalid logical replication message type " +
                       std::to_string(static_cast<unsigned char>(out->kind)));
  }
  return check_done(in);
}

}  // namespace quorate::pgwire::pgoutput
