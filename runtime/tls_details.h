// What pg_stat_ssl shows of a connection. All empty without TLS.
#pragma once

#include <cstdint>
#include <string>

namespace quorate::runtime {

struct TlsDetails {
  std::string version, cipher;
  uint32_t bits = 0;
  std::string subject, serial, issuer;  // of the client's certificate; the serial in decimal
  template <class A>
  void serialize(A& a) {
    a(version, cipher, bits, subject, serial, issuer);
  }
};

}  // namespace quorate::runtime
