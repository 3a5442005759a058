// What a client of the replication protocol sends: commands, and replies within a stream. Pure functions.
#pragma once

#include "replication/decode/decoder.h"

namespace quorate::replication {

struct Command {
  enum class Kind : uint8_t { kIdentifySystem, kCreateSlot, kDropSlot, kStart };
  enum class Snapshot : uint8_t { kExport, kUse, kNothing };

  Kind kind = Kind::kIdentifySystem;
  std::string tag, slot;
  // CREATE_REPLICATION_SLOT
  std::string plugin;
  bool temporary = false;
  Snapshot snapshot = Snapshot::kExport;
  // DROP_REPLICATION_SLOT
  bool waits = false;
  // START_REPLICATION
  Lsn start = 0;
  PluginOptions options;
};

// By its first word. SHOW is left to SQL.
bool is_replication_command(std::string_view text);
// 42601; 0A000 for physical replication and two-phase slots.
Result<Command> parse_command(std::string_view text);

struct StatusUpdate {
  Lsn written = 0, flushed = 0, replayed = 0;
  bool wants_keepalive = false;
};
// The body of a CopyData. Nothing: a standby's feedback, which concerns no logical slot. 08P01.
Result<std::optional<StatusUpdate>> parse_reply(BytesView data);

}  // namespace quorate::replication
