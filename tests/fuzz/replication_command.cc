// What a client of the replication protocol sends: a command, or a reply within a stream. What could go
// wrong: a read past the end, a name that is too long or cut within a character, SQL taken for a command.
#include "replication/send/command.h"
#include "tests/fuzz/fuzz_target.h"
#include "values/types/text_io.h"

namespace quorate::replication {

FUZZ_TARGET(replication_command) {
  const auto reply = parse_reply(input);
  CHECK(reply.ok() || reply.status().sqlstate() == sqlstate::kProtocolViolation);
  if (!sql::check_utf8(input).ok()) return;
  const Result<Command> command = parse_command(input);
  CHECK(sql::check_utf8(command.status().message()).ok());
  if (!command.ok()) return;
  CHECK(is_replication_command(input));
  CHECK(command->slot.size() <= 63 && sql::check_utf8(command->slot).ok());
  CHECK(parse_lsn(lsn_text(command->start)) == command->start);
  CHECK(streamed_after(command->start).packed <= command->start);
}

FUZZ_SEEDS(replication_command) {
  return {
      "IDENTIFY_SYSTEM;",
      "CREATE_REPLICATION_SLOT \"s\" TEMPORARY LOGICAL pgoutput (SNAPSHOT 'use', TWO_PHASE off)",
      "CREATE_REPLICATION_SLOT é LOGICAL \"test_decoding\" NOEXPORT_SNAPSHOT",
      "START_REPLICATION SLOT s LOGICAL 1A/FFF (\"a\"\"\" 'b''', c)",
      "START_REPLICATION 0/0 TIMELINE 1",
      "DROP_REPLICATION_SLOT s WAIT",
      Bytes(34, 'r')};
}

}  // namespace quorate::replication
