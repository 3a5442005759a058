// Both sides of SCRAM-SHA-256 and SCRAM-SHA-256-PLUS (RFC 5802, 7677). Pure: bytes in,
// bytes out. A malformed message is 08P01.
#pragma once

#include "base/status.h"
#include "values/types/password.h"

namespace quorate::pgwire {

// The server's side.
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

// The client's side, without channel binding.
class ScramClient {
 public:
  explicit ScramClient(BytesView random) : nonce_(sql::scram::to_base64(random)) {}

  // The body of SASLInitialResponse.
  Bytes start() const;
  // From the server's first message to the client's final one.
  Result<Bytes> prove(BytesView challenge, std::string_view password);
  // Whether the server's final message shows that it has the verifier.
  bool accepts(BytesView message) const { return !expected_.empty() && message == expected_; }

 private:
  std::string nonce_, expected_;
};

}  // namespace quorate::pgwire
