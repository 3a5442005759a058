// The server's side of SCRAM-SHA-256 and SCRAM-SHA-256-PLUS (RFC 5802, 7677). Pure: bytes in,
// bytes out. A malformed message is 08P01.
#pragma once

#include "base/status.h"
#include "values/types/password.h"

namespace quorate::pgwire {

class ScramExchange {
 public:
  // `binding` is empty without TLS. A verifier without a server key accepts no proof.
  ScramExchange(sql::scram::Verifier verifier, BytesView random, Bytes binding);

  // The body of AuthenticationSASL.
  Bytes mechanisms() const;
  // From the body of SASLInitialResponse to the server's first message.
  Result<Bytes> start(BytesView body);
  // From the client's final message to the server's; empty if the proof is wrong.
  Result<Bytes> finish(BytesView message) const;

 private:
  Status read_header(BytesView* message, bool plus);

  const sql::scram::Verifier verifier_;
  const Bytes binding_;
  std::string nonce_, expected_binding_, transcript_;
};

}  // namespace quorate::pgwire
