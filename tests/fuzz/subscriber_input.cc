// What a subscriber reads: a publisher's message, or a connection string.
#include "pgwire/client/connection_string.h"
#include "pgwire/client/pgoutput.h"
#include "tests/fuzz/fuzz_target.h"

namespace quorate::pgwire {

FUZZ_TARGET(subscriber_input) {
  const auto envelope = pgoutput::read_stream_message(input);
  pgoutput::Message m;
  const Status read = pgoutput::read_message(envelope.ok() ? envelope->payload : input, &m);
  CHECK(read.ok() || read.sqlstate() == sqlstate::kProtocolViolation);
  size_t bytes = m.truncated.size() + m.relation.columns.size();
  for (const auto* row : {&m.old_row, &m.new_row})
    for (const pgoutput::Value& value : *row) bytes += 1 + Bytes(value.bytes).size();
  CHECK(bytes <= input.size() + 1);

  (void)parse_connection_string(input);
  const auto parsed = parse_connection_string(Bytes(input) + " password=hush");
  CHECK(parsed.status().message().find("hush") == Bytes::npos);
}

FUZZ_SEEDS(subscriber_input) {
  using namespace std::string_literals;
  const Bytes row = "\0\3nut\0\0\0\2hi"s;
  return {Bytes(18, 'k'),
          Bytes(25, 'w') + Bytes(21, 'B'),
          Bytes(26, 'C'),
          "R1234public\0t\0d\0\1\1id\0typemods"s,
          "I1234N" + row,
          "U1234K" + row + "N" + row,
          "D1234O" + row,
          "T\0\0\0\1\3name"s,
          "host=a,::1 port = 1,2 user='a \\' b' sslmode=verify-ca sslrootcert=c",
          "postgresql://u:p%40@[::1]:1,b/d?connect_timeout=3&options=-c%20a%3Db"};
}

}  // namespace quorate::pgwire
