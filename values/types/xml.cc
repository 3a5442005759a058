#include "values/types/xml.h"

#include <expat.h>

#include <algorithm>
#include <optional>

#include "base/memory.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace {

constexpr SqlState kInvalidXmlDocument("2200M"), kInvalidXmlContent("2200N");
constexpr int kXmlDepthMax = 257;  // as in PostgreSQL
constexpr size_t kXmlPieceBytes = 64u << 10;
constexpr std::string_view kXmlSpace = " \t\r\n";

bool skip_xml_space(std::string_view& text) {
  const size_t size = std::min(text.find_first_not_of(kXmlSpace), text.size());
  text.remove_prefix(size);
  return size > 0;
}

bool skip_xml_word(std::string_view& text, std::string_view word) {
  if (!text.starts_with(word)) return false;
  text.remove_prefix(word.size());
  return true;
}

// Reads ` name = "value"`. Leaves the text alone if it begins with anything else.
std::optional<std::string_view> take_pseudo_attribute(std::string_view& text,
                                                      std::string_view name) {
  std::string_view rest = text;
  if (!skip_xml_space(rest) || !skip_xml_word(rest, name)) return std::nullopt;
  skip_xml_space(rest);
  if (!skip_xml_word(rest, "=")) return std::nullopt;
  skip_xml_space(rest);
  if (!rest.starts_with('"') && !rest.starts_with('\'')) return std::nullopt;
  const size_t end = rest.find(rest[0], 1);
  if (end == std::string_view::npos) return std::nullopt;
  text = rest.substr(end + 1);
  return rest.substr(1, end - 1);
}

struct XmlParts {
  std::string_view version = "1.0", standalone;
  std::string_view body;  // what follows the declaration
};

// Gives nothing if the text begins with a malformed declaration.
std::optional<XmlParts> split_xml(std::string_view text) {
  XmlParts parts{.body = text};
  // A longer name, such as xml-stylesheet, begins a processing instruction.
  if (!skip_xml_word(text, "<?xml") ||
      (!text.empty() && text[0] != '?' && kXmlSpace.find(text[0]) == std::string_view::npos))
    return parts;
  const auto version = take_pseudo_attribute(text, "version");
  take_pseudo_attribute(text, "encoding");
  const auto standalone = take_pseudo_attribute(text, "standalone");
  skip_xml_space(text);
  if (!version || (standalone && standalone != "yes" && standalone != "no") ||
      !skip_xml_word(text, "?>"))
    return std::nullopt;
  return XmlParts{*version, standalone.value_or(""), text};
}

// Content that has a document type declaration must be a whole document.
bool has_doctype(std::string_view body) {
  while (true) {
    count_work(kItemWork);
    skip_xml_space(body);
    const std::string_view closing = skip_xml_word(body, "<!--") ? "-->"
                                     : skip_xml_word(body, "<?") ? "?>"
                                                                 : "";
    if (closing.empty()) return body.starts_with("<!DOCTYPE");
    const size_t end = body.find(closing);
    if (end == std::string_view::npos) return false;
    body.remove_prefix(end + closing.size());
  }
}

// The characters above Latin-1 that may stand in a name, by the fifth edition of XML 1.0.
bool is_wide_name_character(char32_t c) {
  constexpr std::pair<char32_t, char32_t> kRanges[] = {
      {0x100, 0x2ff},   {0x370, 0x37d},   {0x37f, 0x1fff},  {0x200c, 0x200d}, {0x2070, 0x218f},
      {0x2c00, 0x2fef}, {0x3001, 0xd7ff}, {0xf900, 0xfdcf}, {0xfdf0, 0xfffd}, {0x10000, 0xeffff}};
  return std::ranges::any_of(kRanges, [c](auto r) { return c >= r.first && c <= r.second; });
}

// Passes text to Expat in pieces, so that the statement can pause or be canceled between them.
class WellFormedness {
 public:
  // `depth` is negative if the text is wrapped in elements that the client did not write.
  explicit WellFormedness(int depth) : depth_(depth) {
    if (parser_ == nullptr) throw OutOfMemory(out_of_memory());
    XML_SetUserData(parser_.get(), this);
    XML_SetElementHandler(parser_.get(), on_start, on_end);
  }
  WellFormedness(const WellFormedness&) = delete;

  void add(std::string_view text) {
    for (size_t size = 0; good_ && !text.empty(); text.remove_prefix(size)) {
      // Expat knows only the fourth edition's names, so it gets a stand-in for such a character.
      if (const char32_t c = first_character(text, &size); size > 1 && is_wide_name_character(c))
        fmt::format_to(std::back_inserter(piece_), "é{:x}", static_cast<uint32_t>(c));
      else
        piece_.append(text.substr(0, size));
      if (piece_.size() >= piece_bytes_) parse_piece(false);
    }
  }
  // Gives the reason why the text is malformed, or nothing.
  std::optional<std::string> finish() {
    if (good_) parse_piece(true);
    if (good_) return std::nullopt;
    const XML_Error error = XML_GetErrorCode(parser_.get());
    if (error == XML_ERROR_NO_MEMORY) throw OutOfMemory(out_of_memory());
    return fmt::format(
        "line {}: {}", XML_GetCurrentLineNumber(parser_.get()),
        error == XML_ERROR_ABORTED ? "elements are nested too deeply" : XML_ErrorString(error));
  }

 private:
  void parse_piece(bool last) {
    count_work(kItemWork * piece_.size());
    good_ = XML_Parse(parser_.get(), piece_.data(), static_cast<int>(piece_.size()), last) ==
            XML_STATUS_OK;
    given_ += piece_.size();
    piece_.clear();
    // Expat reads an unfinished token again with each piece. Growing pieces keep the time linear.
    const auto done = std::max<XML_Index>(0, XML_GetCurrentByteIndex(parser_.get()));
    piece_bytes_ = std::max(kXmlPieceBytes, given_ - static_cast<size_t>(done));
  }
  static void on_start(void* data, const char*, const char**) {
    auto* self = static_cast<WellFormedness*>(data);
    if (++self->depth_ > kXmlDepthMax) XML_StopParser(self->parser_.get(), XML_FALSE);
  }
  static void on_end(void* data, const char*) { --static_cast<WellFormedness*>(data)->depth_; }

  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_{XML_ParserCreate("UTF-8"),
                                                                        XML_ParserFree};
  std::string piece_;
  size_t given_ = 0, piece_bytes_ = kXmlPieceBytes;
  int depth_;
  bool good_ = true;
};

std::optional<std::string> xml_fault(std::string_view body, bool document) {
  WellFormedness check(document ? 0 : -1);
  // The space keeps Expat from taking the start of the body for a declaration.
  check.add(document ? " " : "<content>");
  check.add(body);
  if (!document) check.add("</content>");
  return check.finish();
}

}  // namespace

Result<Datum> xml_input(std::string_view text, XmlOption option) {
  if (option == XmlOption::kUnchecked) return Datum::of_bytes(text);
  const bool document = option == XmlOption::kDocument;
  const Status invalid = document ? invalid_argument("invalid XML document", kInvalidXmlDocument)
                                  : invalid_argument("invalid XML content", kInvalidXmlContent);
  const std::optional<XmlParts> parts = split_xml(text);
  if (!parts && !document)
    return invalid_argument("invalid XML content: invalid XML declaration", invalid.sqlstate());
  if (!parts || (document && !parts->version.starts_with("1.")))
    return Status(invalid).with_detail("line 1: invalid XML declaration");
  if (auto fault = xml_fault(parts->body, document || has_doctype(parts->body)))
    return Status(invalid).with_detail(std::move(*fault));
  return Datum::of_bytes(text);
}

void xml_output(std::string_view value, Bytes& out) {
  XmlParts parts = split_xml(value).value_or(XmlParts{.body = value});
  if (parts.version == "1.0" && parts.standalone.empty()) {
    skip_xml_word(parts.body, "\n");
  } else {
    out.append("<?xml version=\"").append(parts.version);
    if (!parts.standalone.empty()) out.append("\" standalone=\"").append(parts.standalone);
    out.append("\"?>");
  }
  append_counted(parts.body, &out);
}

}  // namespace quorate::sql
