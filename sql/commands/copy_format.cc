#include "sql/commands/copy_format.h"

#include <algorithm>
#include <cstring>

#include "base/limits.h"
#include "base/work_meter.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Format = CopyOptions::Format;

// What \b \f \n \r \t \v stand for, and their letters.
constexpr std::string_view kControls = "\b\f\n\r\t\v", kLetters = "bfnrtv";
constexpr BytesView kByteOrderMark = "\xef\xbb\xbf";
constexpr BytesView kSignature("PGCOPY\n\377\r\n\0", 11);

Status bad_format(std::string message) {
  return Status(StatusCode::kInvalidArgument, sqlstate::kBadCopyFileFormat, std::move(message));
}

int32_t load32(const char* p) {
  const auto* u = reinterpret_cast<const unsigned char*>(p);
  return static_cast<int32_t>(uint32_t{u[0]} << 24 | uint32_t{u[1]} << 16 | uint32_t{u[2]} << 8 |
                              u[3]);
}

void put_number(Bytes& out, uint32_t v, int bytes) {
  for (int i = bytes - 1; i >= 0; --i) out.push_back(static_cast<char>(v >> (8 * i)));
}

bool is_octal(char c) { return c >= '0' && c <= '7'; }

int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// What a backslash and the characters after it stand for; `i` is left behind them.
char unescape(BytesView s, size_t* i) {
  char c = s[(*i)++];
  if (size_t at = kLetters.find(c); at != kLetters.npos) return kControls[at];
  if (c == 'x') {
    int value = 0, digits = 0;
    while (digits < 2 && *i < s.size() && hex_digit(s[*i]) >= 0) {
      value = value * 16 + hex_digit(s[(*i)++]);
      ++digits;
    }
    return digits > 0 ? static_cast<char>(value) : 'x';
  }
  if (!is_octal(c)) return c;
  int value = c - '0';
  for (int digits = 1; digits < 3 && *i < s.size() && is_octal(s[*i]); ++digits)
    value = value * 8 + (s[(*i)++] - '0');
  return static_cast<char>(value);
}

}  // namespace

std::string_view byte_order_hint(BytesView text) {
  if (text.starts_with(kByteOrderMark))
    return "The data begins with a byte order mark, which is read as a part of the first field.";
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return "The data begins as UTF-16, which COPY does not read. Convert it to UTF-8.";
  return {};
}

CopyReader::CopyReader(const CopyOptions& options, std::vector<std::string> columns,
                       const ClientEncoding* decoder)
    : options_(options),
      columns_(std::move(columns)),
      decoder_(decoder),
      header_done_(!options.header && options.format != Format::kBinary) {}

void CopyReader::add(BytesView piece) {
  if (finished_) return;
  if (at_ > 0) {
    buffer_.erase(0, at_);
    at_ = 0;
  }
  if (decoder_ == nullptr) {
    buffer_.append(piece);
  } else if (undecoded_.ok()) {
    size_t used = 0;
    undecoded_ = decoder_->decode(begun_.append(piece), buffer_, &used);
    begun_.erase(0, used);
  }
}

void CopyReader::end() {
  if (decoder_ != nullptr && undecoded_.ok()) undecoded_ = decoder_->decode(begun_, buffer_);
  ended_ = true;
}

Status CopyReader::next(std::vector<Field>* fields, bool* got) {
  count_work(kCallWork);
  *got = false;
  if (finished_) return Status();
  return options_.format == Format::kBinary ? next_binary(fields, got) : next_line(fields, got);
}

Status CopyReader::wrong_end(char c) {
  const bool feed = c == '\n';
  const std::string name = feed ? "newline" : "carriage return";
  return bad_format((csv() ? "unquoted " : "literal ") + name + " found in data")
      .with_hint(csv() ? "Use quoted CSV field to represent " + name + "."
                       : std::string("Use \"") + (feed ? "\\n" : "\\r") + "\" to represent " +
                             name + ".");
}

// The usual line: nothing before its end has a meaning of its own.
bool CopyReader::take_plain_line(BytesView* row) {
  if (line_end_ == LineEnd::kCr) return false;
  const BytesView r = rest();
  const size_t feed = r.find('\n');
  if (feed == BytesView::npos) return false;
  BytesView line = r.substr(0, feed);
  const bool both = !line.empty() && line.back() == '\r';
  const LineEnd end = both ? LineEnd::kCrLf : LineEnd::kLf;
  if (line_end_ != LineEnd::kUnknown && line_end_ != end) return false;
  if (both) line.remove_suffix(1);
  const auto has = [&](char c) { return std::memchr(line.data(), c, line.size()) != nullptr; };
  if (!line.empty() && (has('\r') || (csv() ? line[0] == '\\' || has(options_.quote) : has('\\'))))
    return false;
  line_end_ = end;
  at_ += feed + 1;
  *row = line;
  return true;
}

Status CopyReader::end_mark(size_t at, bool* more, bool* ends, size_t* after) {
  const BytesView r = rest();
  *ends = false;
  const size_t mark = line_end_ == LineEnd::kCrLf ? at + 3 : at + 2;
  *more = !ended_ && mark >= r.size();
  if (*more) return Status();
  const char first = at + 2 < r.size() ? r[at + 2] : '\0', last = mark < r.size() ? r[mark] : '\0';
  // In csv the two characters may be data.
  if (line_end_ == LineEnd::kCrLf && first != '\r') {
    if (csv()) return Status();
    return bad_format(first == '\n' ? "end-of-copy marker does not match previous newline style"
                                    : "end-of-copy marker corrupt");
  }
  if (last != '\r' && last != '\n')
    return csv() ? Status() : bad_format("end-of-copy marker corrupt");
  if (line_end_ != LineEnd::kUnknown && (last == '\r') != (line_end_ == LineEnd::kCr))
    return bad_format("end-of-copy marker does not match previous newline style");
  *ends = true;
  *after = mark + 1;
  return Status();
}

Status CopyReader::take_line(BytesView* row, bool* got) {
  *got = false;
  line_text_ = {};
  if (scanned_ == 0 && take_plain_line(row)) {
    ++line_;
    line_text_ = *row;
    *got = true;
    return Status();
  }
  const BytesView r = rest();
  // What a line in the making counts is told by its errors.
  const auto fail = [&](Status s) {
    line_ += 1 + inner_lines_;
    return s;
  };
  const char inner_end = line_end_ == LineEnd::kLf ? '\n' : '\r';
  size_t i = scanned_, after = BytesView::npos;
  for (; i < r.size() && after == BytesView::npos; ++i) {
    count_work(kByteWork);
    const char c = r[i];
    // These two are understood by what follows them.
    const bool last = i + 1 == r.size();
    if ((c == '\\' || c == '\r') && last && !ended_) break;
    if (csv()) {
      const bool escape = options_.escape != options_.quote && c == options_.escape;
      if (quoted_ && escape) escaped_ = !escaped_;
      if (c == options_.quote && !escaped_) quoted_ = !quoted_;
      if (!escape) escaped_ = false;
      if (quoted_) {
        inner_lines_ += c == inner_end ? 1 : 0;
        continue;
      }
    }
    if (c == '\r') {
      const bool both = !last && r[i + 1] == '\n';
      if (line_end_ == LineEnd::kLf || (line_end_ == LineEnd::kCrLf && !both))
        return fail(wrong_end(c));
      if (line_end_ == LineEnd::kUnknown) line_end_ = both ? LineEnd::kCrLf : LineEnd::kCr;
      after = i + (line_end_ == LineEnd::kCrLf ? 2 : 1);
      break;
    }
    if (c == '\n') {
      if (line_end_ == LineEnd::kCr || line_end_ == LineEnd::kCrLf) return fail(wrong_end(c));
      line_end_ = LineEnd::kLf;
      after = i + 1;
      break;
    }
    if (c != '\\' || (csv() && i > 0)) continue;
    if (!last && r[i + 1] == '.') {
      bool more = false, ends = false;
      Status s = end_mark(i, &more, &ends, &after);
      if (!s.ok()) return fail(std::move(s));
      if (more) break;
      if (ends) {
        finished_ = true;
        break;
      }
    }
    if (!csv()) ++i;  // what it escapes
  }
  i = std::min(i, r.size());
  if (after == BytesView::npos) {
    if (!undecoded_.ok()) return fail(undecoded_);
    if (!ended_) {
      scanned_ = i;
      if (r.size() > limits::kClientMessageBytesMax)
        return fail(bad_format("COPY row exceeds the maximum message size"));
      return Status();
    }
    after = r.size();
  }
  *row = r.substr(0, i);
  at_ += after;
  scanned_ = 0;
  quoted_ = escaped_ = false;
  // Nothing stands between the last line's end and the end of the data.
  if (row->empty() && (finished_ || r.empty())) return Status();
  line_ += 1 + std::exchange(inner_lines_, 0);
  line_text_ = *row;
  *got = true;
  return Status();
}

Status CopyReader::next_line(std::vector<Field>* fields, bool* got) {
  for (;;) {
    BytesView row;
    RETURN_IF_ERROR(take_line(&row, got));
    if (!*got) {
      // Data without a line has an empty header.
      if (header_done_ || !options_.header_match || !(ended_ || finished_)) return Status();
      header_done_ = true;
      line_ = 1;
      line_text_ = "";
      return check_header({});
    }
    if (Status utf8 = check_utf8(row); !utf8.ok()) {
      line_text_ = {};
      const std::string_view hint = line_ == 1 ? byte_order_hint(row) : std::string_view();
      return hint.empty() ? utf8 : std::move(utf8).with_hint(std::string(hint));
    }
    if (header_done_) return split(row, fields);
    header_done_ = true;
    if (options_.header_match) RETURN_IF_ERROR(check_header(row));
    if (finished_) {
      *got = false;
      return Status();
    }
  }
}

// A byte order mark is a part of the first name, as in PostgreSQL; the hint says so. HEADER alone
// skips it with its line, so that what spreadsheets save is read.
Status CopyReader::check_header(BytesView row) {
  std::vector<Field> names;
  RETURN_IF_ERROR(split(row, &names));
  if (names.size() != columns_.size()) {
    return bad_format("wrong number of fields in header line: got " + std::to_string(names.size()) +
                      ", expected " + std::to_string(columns_.size()));
  }
  for (size_t i = 0; i < names.size(); ++i) {
    if (names[i] && *names[i] == columns_[i]) continue;
    const std::string found = names[i] ? "\"" + std::string(*names[i]) + "\""
                                       : "null value (\"" + options_.null_text + "\")";
    Status s = bad_format("column name mismatch in header line field " + std::to_string(i + 1) +
                          ": got " + found + ", expected \"" + columns_[i] + "\"");
    const std::string_view hint = i == 0 ? byte_order_hint(row) : std::string_view();
    return hint.empty() ? s : std::move(s).with_hint(std::string(hint));
  }
  return Status();
}

Status CopyReader::split(BytesView row, std::vector<Field>* fields) {
  fields->clear();
  if (columns_.empty())
    return row.empty() ? Status() : bad_format("extra data after last expected column");
  scratch_.clear();
  const char special = csv() ? options_.quote : '\\';
  if (std::memchr(row.data(), special, row.size()) == nullptr) {
    split_plain(row, fields);
    return Status();
  }
  // Fields are views of it: it must not move.
  scratch_.reserve(row.size());
  if (csv()) return split_csv(row, fields);
  split_text(row, fields);
  // Escapes can make bytes that no character has.
  for (const Field& f : *fields) {
    if (f) RETURN_IF_ERROR(check_utf8(*f));
  }
  return Status();
}

bool CopyReader::is_null(BytesView text, size_t column, bool quoted) const {
  if (text != options_.null_text) return false;
  if (!csv()) return true;
  const std::vector<uint32_t>& forced = quoted ? options_.force_null : options_.force_not_null;
  const bool listed = std::find(forced.begin(), forced.end(), column) != forced.end();
  return quoted ? listed : !listed;
}

void CopyReader::split_plain(BytesView row, std::vector<Field>* fields) const {
  for (;;) {
    const size_t end = std::min(row.find(options_.delimiter), row.size());
    const BytesView field = row.substr(0, end);
    if (is_null(field, fields->size(), false))
      fields->emplace_back();
    else
      fields->emplace_back(field);
    if (end == row.size()) return;
    row.remove_prefix(end + 1);
  }
}

void CopyReader::split_text(BytesView row, std::vector<Field>* fields) {
  for (size_t i = 0;;) {
    size_t raw = i, begin = scratch_.size();
    bool escapes = false;
    while (i < row.size() && row[i] != options_.delimiter) {
      if (row[i] == '\\' && i + 1 < row.size()) {
        escapes = true;
        ++i;
        const bool by_number = (row[i] & 0x80) == 0;
        const char byte = unescape(row, &i);
        if (by_number && decoder_ != nullptr && decoder_->has_raw_text())
          append_raw_text({&byte, 1}, scratch_);
        else
          scratch_.push_back(byte);
      } else {
        scratch_.push_back(row[i++]);
      }
    }
    if (row.substr(raw, i - raw) == options_.null_text) {
      fields->emplace_back();
    } else if (!escapes) {
      fields->emplace_back(row.substr(raw, i - raw));
    } else {
      fields->emplace_back(BytesView(scratch_).substr(begin));
    }
    if (i >= row.size()) return;
    ++i;
  }
}

Status CopyReader::split_csv(BytesView row, std::vector<Field>* fields) {
  for (size_t i = 0;;) {
    size_t begin = scratch_.size();
    bool was_quoted = false, inside = false;
    for (; i < row.size(); ++i) {
      char c = row[i];
      if (!inside && c == options_.delimiter) break;
      if (!inside && c == options_.quote) {
        inside = was_quoted = true;
        continue;
      }
      if (inside && c == options_.escape && i + 1 < row.size() &&
          (row[i + 1] == options_.quote || row[i + 1] == options_.escape)) {
        scratch_.push_back(row[++i]);
        continue;
      }
      if (inside && c == options_.quote) {
        inside = false;
        continue;
      }
      scratch_.push_back(c);
    }
    if (inside) return bad_format("unterminated CSV quoted field");
    const BytesView text = BytesView(scratch_).substr(begin);
    if (is_null(text, fields->size(), was_quoted))
      fields->emplace_back();
    else
      fields->emplace_back(text);
    if (i >= row.size()) return Status();
    ++i;
  }
}

Status CopyReader::take_binary_header() {
  const BytesView r = rest();
  const auto missing = [&](const char* what) { return ended_ ? bad_format(what) : Status(); };
  if (r.substr(0, 11) != kSignature.substr(0, r.size()) || (r.size() < 11 && ended_))
    return bad_format("COPY file signature not recognized");
  if (r.size() < 15) return missing("invalid COPY file header (missing flags)");
  const int32_t flags = load32(r.data() + 11);
  if ((flags & (1 << 16)) != 0) return bad_format("invalid COPY file header (WITH OIDS)");
  if ((flags & ~0xffff) != 0) return bad_format("unrecognized critical flags in COPY file header");
  if (r.size() < 19) return missing("invalid COPY file header (missing length)");
  const int32_t extension = load32(r.data() + 15);
  if (extension < 0) return bad_format("invalid COPY file header (missing length)");
  const size_t size = 19 + static_cast<size_t>(extension);
  if (r.size() < size) return missing("invalid COPY file header (wrong length)");
  at_ += size;
  header_done_ = true;
  return Status();
}

Status CopyReader::next_binary(std::vector<Field>* fields, bool* got) {
  if (!header_done_) {
    RETURN_IF_ERROR(take_binary_header());
    if (!header_done_) return Status();
  }
  const BytesView r = rest();
  column_.reset();
  const auto fail = [&](std::string message) {
    ++line_;
    return bad_format(std::move(message));
  };
  if (trailer_read_) return r.empty() ? Status() : fail("received copy data after EOF marker");
  const auto short_of = [&](size_t n) { return r.size() < n; };
  const auto unexpected = [&] { return ended_ ? fail("unexpected EOF in COPY data") : Status(); };
  if (short_of(2)) return Status();
  const auto count = static_cast<int16_t>(static_cast<unsigned char>(r[0]) << 8 |
                                          static_cast<unsigned char>(r[1]));
  if (count == -1) {
    trailer_read_ = true;
    at_ += 2;
    return short_of(3) ? Status() : fail("received copy data after EOF marker");
  }
  if (count < 0 || static_cast<size_t>(count) != columns_.size()) {
    return fail("row field count is " + std::to_string(count) + ", expected " +
                std::to_string(columns_.size()));
  }
  size_t at = 2;
  fields->clear();
  for (size_t i = 0; i < columns_.size(); ++i) {
    column_ = i;
    if (short_of(at + 4)) return unexpected();
    int32_t size = load32(r.data() + at);
    at += 4;
    if (size < -1) return fail("invalid field size");
    if (size == -1) {
      fields->emplace_back();
      continue;
    }
    if (short_of(at + static_cast<size_t>(size))) return unexpected();
    fields->emplace_back(r.substr(at, static_cast<size_t>(size)));
    at += static_cast<size_t>(size);
  }
  column_.reset();
  at_ += at;
  ++line_;
  *got = true;
  return Status();
}

// --- out ---

void CopyWriter::begin(Bytes& out) const {
  if (options_.format != Format::kBinary) return;
  out.append(kSignature);
  put_number(out, 0, 4);
  put_number(out, 0, 4);
}

void CopyWriter::header(const std::vector<std::string>& names, Bytes& out) const {
  for (size_t i = 0; i < names.size(); ++i) {
    separate(i, out);
    if (options_.format == Format::kCsv)
      csv_field(SIZE_MAX, names[i], out);
    else
      text_field(names[i], out);
  }
  out.push_back('\n');
}

void CopyWriter::begin_row(Bytes& out) const {
  if (options_.format == Format::kBinary) put_number(out, static_cast<uint32_t>(columns_), 2);
}

void CopyWriter::separate(size_t column, Bytes& out) const {
  if (column > 0 && options_.format != Format::kBinary) out.push_back(options_.delimiter);
}

void CopyWriter::null_field(size_t column, Bytes& out) const {
  separate(column, out);
  if (options_.format == Format::kBinary)
    put_number(out, 0xffff'ffff, 4);
  else
    out.append(options_.null_text);
}

void CopyWriter::field(size_t column, BytesView value, Bytes& out) const {
  count_work(kItemWork + value.size());
  separate(column, out);
  switch (options_.format) {
    case Format::kBinary:
      put_number(out, static_cast<uint32_t>(value.size()), 4);
      out.append(value);
      return;
    case Format::kCsv:
      csv_field(column, value, out);
      return;
    case Format::kText:
      text_field(value, out);
      return;
  }
}

void CopyWriter::csv_field(size_t column, BytesView value, Bytes& out) const {
  const auto& forced = options_.force_quote;
  // Alone on its line "\." would end the data.
  bool quotes = value == options_.null_text || (columns_ == 1 && value == "\\.") ||
                (column != SIZE_MAX && options_.force_quote_all) ||
                std::find(forced.begin(), forced.end(), column) != forced.end();
  for (char c : value)
    quotes |= c == options_.delimiter || c == options_.quote || c == '\n' || c == '\r';
  if (!quotes) {
    out.append(value);
    return;
  }
  out.push_back(options_.quote);
  for (char c : value) {
    count_work(kByteWork);
    if (c == options_.quote || c == options_.escape) out.push_back(options_.escape);
    out.push_back(c);
  }
  out.push_back(options_.quote);
}

void CopyWriter::text_field(BytesView value, Bytes& out) const {
  for (char c : value) {
    count_work(kByteWork);
    if (size_t at = kControls.find(c); at != kControls.npos) {
      out.push_back('\\');
      out.push_back(kLetters[at]);
    } else {
      if (c == options_.delimiter || c == '\\') out.push_back('\\');
      out.push_back(c);
    }
  }
}

void CopyWriter::end_row(Bytes& out) const {
  if (options_.format != Format::kBinary) out.push_back('\n');
}

void CopyWriter::end(Bytes& out) const {
  if (options_.format == Format::kBinary) put_number(out, 0xffff, 2);
}

}  // namespace quorate::sql
