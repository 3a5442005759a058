// inet and cidr. In a Datum (frozen): the mask's length in one byte, then the 4 or 16 bytes of the
// address in network order.
#pragma once

#include "values/types/type_ops.h"

namespace quorate::sql {

struct Inet {
  using Address = unsigned __int128;

  Address address = 0;
  int width = 32;  // 128 for IPv6
  int mask = 32;

  static Inet open(BytesView v);
  static Inet open(const Datum& v) { return open(v.as_bytes()); }
  Datum to_datum() const;

  static Address ones(int n) { return n == 0 ? 0 : ~Address{0} >> (128 - n); }
  Address hostmask() const { return ones(width - mask); }
  Inet network() const { return {address & ~hostmask(), width, mask}; }
  // The address without the mask.
  std::string host() const;
  // A network without the groups that lie beyond its mask: 10.1/16.
  std::string abbreviated() const;
};

}  // namespace quorate::sql
