// COPY's three formats: bytes to fields and back. Pure; nothing here knows of tables.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/status.h"
#include "sql/analyze/statement.h"
#include "values/types/text/client_encoding.h"

namespace quorate::sql {

// Cuts a stream that comes in pieces of any size into rows of fields.
//
//   reader.add(piece);  while (reader.next(&fields, &got).ok() && got) ...
//   reader.end();       the same loop once more
//
// Fields are views into the reader's memory until the next call. A row longer than
// limits::kClientMessageBytesMax is refused. Errors are 22P04 with PostgreSQL's messages.
class CopyReader {
 public:
  // `columns`: the names that a header must match. `decoder`: null if the data is UTF-8.
  CopyReader(const CopyOptions& options, std::vector<std::string> columns,
             const ClientEncoding* decoder);

  void add(BytesView piece);
  // No more will come.
  void end();
  // A field is null or its text (binary: its bytes).
  using Field = std::optional<BytesView>;
  Status next(std::vector<Field>* fields, bool* got);
  // For the error's context: the line (or row, binary) that was given last, from 1. Lines inside of
  // quotes count. The text is empty where the line's end was not found.
  uint64_t line() const { return line_; }
  BytesView line_text() const { return line_text_; }
  // Binary: the field that an error concerns.
  std::optional<size_t> column() const { return column_; }
  // The end-of-data mark has been seen: what follows is ignored.
  bool finished() const { return finished_; }

 private:
  enum class LineEnd : uint8_t { kUnknown, kLf, kCr, kCrLf };

  Status next_line(std::vector<Field>* fields, bool* got);
  Status next_binary(std::vector<Field>* fields, bool* got);
  Status take_binary_header();
  Status check_header(BytesView row);
  Status split(BytesView row, std::vector<Field>* fields);
  void split_plain(BytesView row, std::vector<Field>* fields) const;
  void split_text(BytesView row, std::vector<Field>* fields);
  Status split_csv(BytesView row, std::vector<Field>* fields);
  // One line without its end; false: more is needed, or there is nothing left.
  Status take_line(BytesView* row, bool* got);
  bool take_plain_line(BytesView* row);
  Status wrong_end(char c);
  // What stands after the "\." at `at`: whether it ends the data, and then where the mark ends.
  Status end_mark(size_t at, bool* more, bool* ends, size_t* after);
  bool is_null(BytesView text, size_t column, bool quoted) const;
  bool csv() const { return options_.format == CopyOptions::Format::kCsv; }
  BytesView rest() const { return BytesView(buffer_).substr(at_); }

  const CopyOptions& options_;
  const std::vector<std::string> columns_;
  const ClientEncoding* const decoder_;
  Bytes begun_;       // the first bytes of a character that the next piece completes
  Status undecoded_;  // why what follows the buffer cannot be read
  Bytes buffer_;
  size_t at_ = 0;                         // what is before it has been given
  size_t scanned_ = 0;                    // of rest(): has no line's end
  bool quoted_ = false;                   // csv: whether scanned_ stands inside quotes
  bool escaped_ = false;                  // csv: the character before it escapes it
  LineEnd line_end_ = LineEnd::kUnknown;  // the first line's, which the others must have
  bool ended_ = false, finished_ = false, header_done_ = false;
  bool trailer_read_ = false;     // binary
  std::optional<size_t> column_;  // binary
  Bytes scratch_;                 // unescaped fields
  uint64_t line_ = 0;
  uint64_t inner_lines_ = 0;  // csv: inside of quotes, of the line that is being read
  BytesView line_text_;
};

// Why data that begins with a byte order mark was not read as its sender expects; empty where it
// does not begin with one.
std::string_view byte_order_hint(BytesView text);

// Appends one row. `fields`: null or text (binary: bytes).
class CopyWriter {
 public:
  CopyWriter(const CopyOptions& options, size_t columns) : options_(options), columns_(columns) {}
  void begin(Bytes& out) const;  // what precedes the rows: binary's signature
  void header(const std::vector<std::string>& names, Bytes& out) const;
  void begin_row(Bytes& out) const;
  void null_field(size_t column, Bytes& out) const;
  void field(size_t column, BytesView value, Bytes& out) const;
  void end_row(Bytes& out) const;
  void end(Bytes& out) const;  // binary's trailer

 private:
  void separate(size_t column, Bytes& out) const;
  void csv_field(size_t column, BytesView value, Bytes& out) const;
  void text_field(BytesView value, Bytes& out) const;
  const CopyOptions& options_;
  const size_t columns_;
};

}  // namespace quorate::sql
