#include "sql/catalog/large_value.h"

#include <gtest/gtest.h>

#include "range/keys.h"
#include "sql/catalog/row_pieces.h"

namespace quorate::sql {
namespace {

TEST(LargeValueFormat, AReferenceIsTheSizeAndTheStartOfTheHash) {
  const LargeValueRef ref = LargeValueRef::of("abc");
  EXPECT_EQ(to_hex(ref.stored()), "00000003ba7816bf8f01cfea414140de5dae2223");
  RowPieces row(2);
  row.add("x");
  row.add_reference(ref.stored());
  Bytes stored;
  row.write(stored);
  EXPECT_EQ(to_hex(stored), "140202011578" + to_hex(ref.stored()));
}

TEST(LargeValueFormat, APieceHasItsRowsKeyInAnIndexOfItsOwn) {
  const Bytes row = range::keys::index_prefix(TableId(16384), IndexId(1)) + "key";
  const Bytes key = PieceKey{row, 3, 258}.encode();
  EXPECT_EQ(key, range::keys::index_prefix(TableId(16384), IndexId(0xfffd)) + "key" +
                     Bytes("\0\3\0\0\1\2", 6));
  const std::optional<PieceKey> parsed = PieceKey::parse(key, IndexId(1));
  ASSERT_TRUE(parsed);
  EXPECT_EQ(std::tuple(parsed->row_key, parsed->slot, parsed->number), std::tuple(row, 3u, 258u));
}

TEST(LargeValueFormat, PiecesAreCompressedWhereThatPays) {
  const Bytes value = Bytes(LargeValueRef::kPieceBytes, 'a') + "abc";
  const LargeValueRef ref = LargeValueRef::of(value);
  ASSERT_EQ(ref.pieces(), 2u);
  const Bytes stamp(ref.stored().substr(4, 8)), first = ref.make_piece(value, 0);
  EXPECT_TRUE(first.starts_with("\3" + stamp + "\x28\xb5\x2f\xfd"));  // zstd's magic number
  EXPECT_LT(first.size(), 100u);
  EXPECT_EQ(ref.make_piece(value, 1), "\2" + stamp + "abc");

  Bytes read;
  ASSERT_TRUE(ref.append_piece(first, 0, &read).ok());
  ASSERT_TRUE(ref.append_piece(ref.make_piece(value, 1), 1, &read).ok());
  EXPECT_EQ(read, value);
  for (const Bytes& wrong :
       {Bytes(), first, first.substr(0, 12), LargeValueRef::of("abd").make_piece("abd", 0)})
    EXPECT_EQ(ref.append_piece(wrong, 1, &read).code(), StatusCode::kCorruption);
}

}  // namespace
}  // namespace quorate::sql
