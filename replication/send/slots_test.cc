#include "replication/send/slots.h"

#include <gtest/gtest.h>

#include "base/archive.h"
#include "replication/lsn.h"

namespace quorate::replication {
namespace {

TEST(Slots, the_row_is_frozen) {
  const sql::SlotStream stream{1, "u", "a", "h", 2, 3, 4, true, 5, 6, 7, 8};
  const sql::SlotHolder holder{NodeId(9), 10, 11, Timestamp(12), stream};
  Slot slot{1, "s", "p", 13, 14, true, Timestamp(15), Timestamp(16), holder, "not stored"};
  const auto hex = [&slot] {
    std::string out;
    for (const char byte : encode(slot)) out += fmt::format("{:02x}", static_cast<uint8_t>(byte));
    return out;
  };
  const std::string first = hex();
  EXPECT_EQ(first,
            "01017301700d0e010f000000000000001000000000000000"
            "01090a160c00000000000000"
            "01010175016101680406080105060708");
  slot.format = 2;
  slot.publications = {Timestamp(17), "a", "b"};
  EXPECT_EQ(hex(), "02" + first.substr(2) + "110000000000000001610162");
}

TEST(Slots, a_transaction_is_sent_again_until_its_end_is_confirmed) {
  const Timestamp at = Timestamp::from_micros(1000, 7);
  const uint64_t changes[] = {4000};
  const TransactionLsns placed = place_transactions(at, changes)[0];
  EXPECT_EQ(placed.end(), end_lsn(at));
  for (const Lsn lsn : {placed.first_change, placed.commit - 1, placed.commit})
    EXPECT_EQ(streamed_after(lsn).packed, end_lsn(at.add_micros(-1)));
  for (const Lsn lsn : {end_lsn(at), end_lsn(at) + 1})
    EXPECT_EQ(streamed_after(lsn).packed, end_lsn(at));
}

}  // namespace
}  // namespace quorate::replication
