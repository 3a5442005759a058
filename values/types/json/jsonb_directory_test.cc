#include "values/types/json/jsonb_directory.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

Datum jsonb_of(const std::string& text) {
  return input_text(Type{oid::kJsonb}, text, IoContext()).value();
}

Bytes stored_jsonb(const Datum& value) {
  const Datum listed = with_jsonb_directory(value);
  return Bytes(listed.as_bytes()) + Bytes(listed.annex());
}

// Every item is found as a walk over the text finds it.
void expect_same_items(const JsonbReader& reader, BytesView container) {
  int64_t index = 0;
  for (JsonItems items(container); items.next(); ++index) {
    const BytesView found = json_kind(container) == JsonKind::kObject
                                ? reader.member(container, json_unquote(items.key()).value())
                                : reader.element(container, index);
    ASSERT_EQ(found, items.value());
    if (json_kind(found) >= JsonKind::kArray) expect_same_items(reader, found);
  }
  EXPECT_EQ(reader.count(container), static_cast<size_t>(index));
}

std::string document_with(int members) {
  std::string text = R"({"": 0, "q\"\n": [], "é": {})";
  for (int i = 0; i < members; ++i)
    text += fmt::format(R"(, "k{0}": [{0}, "a, \"]b", {{"x": null, "long": "{1}"}}])", i * 7,
                        std::string(static_cast<size_t>(i % 150), 'y'));
  return text + "}";
}

TEST(JsonbDirectory, finds_what_a_walk_finds_with_both_widths) {
  for (const int members : {0, 3, 100, 2000}) {
    const Datum plain = jsonb_of(document_with(members));
    const Bytes stored = stored_jsonb(plain);
    Datum read;
    ASSERT_TRUE(decode_stored_jsonb(stored, &read));
    ASSERT_EQ(read.as_bytes(), plain.as_bytes());
    const JsonbReader reader(read);
    EXPECT_EQ(reader.has_directory_for(reader.text()), members > 0);
    expect_same_items(reader, reader.text());
    for (const char* missing : {"k1", "k", "a", "zzzzzzzz"})
      EXPECT_EQ(reader.member(reader.text(), missing), "");
  }
}

TEST(JsonbDirectory, a_value_of_an_earlier_release_has_none) {
  const Datum plain = jsonb_of(document_with(50));
  Datum read;
  ASSERT_TRUE(decode_stored_jsonb(plain.as_bytes(), &read));
  const JsonbReader reader(read);
  expect_same_items(reader, reader.text());
}

TEST(JsonbDirectory, its_bytes_are_frozen) {
  const std::string text = fmt::format(R"([1, "{}", true])", std::string(100, 'x'));
  EXPECT_EQ(stored_jsonb(jsonb_of(text)),
            text + Bytes("\1\0\4\0\x6c\0"  // the items
                         "\0\0\0\0"        // the array
                         "\1\0\x71\0\0\0\0",
                         17));
}

TEST(JsonbDirectory, a_length_beyond_the_value_is_refused) {
  Bytes stored = stored_jsonb(jsonb_of(document_with(5)));
  stored[stored.size() - 2] = '\x7f';
  Datum read;
  EXPECT_FALSE(decode_stored_jsonb(stored, &read));
}

}  // namespace
}  // namespace quorate::sql
