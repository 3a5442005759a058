// Terms of arrays and jsonb. Each is the hash of:
//
//   array_ops        an element that is not null, in its key encoding
//   jsonb_path_ops   a scalar in canonical form behind the keys that lead to it: "a":"b":1.5
//   jsonb_ops        the same, or a key of the outermost object: "a"
#include "values/functions/index/terms.h"
#include "values/types/array.h"
#include "values/types/json/json.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

void add_array_terms(TermColumn column, const Datum& value, Terms* out) {
  const Array array = Array::open(value);
  const uint64_t seed = column.seed();
  Bytes key;
  for (const Datum& element : array.values) {
    if (element.is_null()) continue;
    key.clear();
    encode_key(Type{array.element, -1}, element, false, false, key);
    out->push_back(extend_term(seed, key));
  }
}

size_t json_scalar_end(BytesView text, size_t at) {
  if (text[at] != '"') return std::min(text.find_first_of(",]}", at), text.size());
  for (++at; text[at] != '"';) at += text[at] == '\\' ? 2 : 1;
  return at + 1;
}

// One pass without recursion. Arrays add nothing to a path.
void add_json_terms(uint64_t seed, const Datum& value, bool with_keys, Terms* out) {
  const Bytes text = jsonb_canonical(value.as_bytes());
  std::vector<uint64_t> objects;  // the paths of those that are open
  uint64_t path = seed;
  for (size_t at = 0; at < text.size();) {
    if (text[at] == '{') objects.push_back(path);
    if (text[at] == '}') {
      path = objects.back();
      objects.pop_back();
    }
    if (BytesView("{}[],: ").find(text[at]) != BytesView::npos) {
      ++at;
      continue;
    }
    const BytesView scalar = BytesView(text).substr(at, json_scalar_end(text, at) - at);
    at += scalar.size();
    if (at == text.size() || text[at] != ':') {
      out->push_back(extend_term(path, scalar));
      continue;
    }
    const uint64_t key = extend_term(objects.back(), scalar);
    if (with_keys && objects.size() == 1 && text[0] == '{') out->push_back(key);
    path = extend_term(key, ":");
  }
}

// An outermost key and a string outside all objects have the same term: `?` finds both.
void add_name_term(uint64_t seed, const Datum& name, Terms* out) {
  if (name.is_null()) return;
  Bytes quoted;
  json_quote(name.as_bytes(), quoted);
  out->push_back(extend_term(seed, quoted));
}

bool answers_array(const SearchOperator& op) {
  return op.operand == oid::kAnyArray && (op.name == "@>" || op.name == "&&");
}

Result<TermQuery> search_array(const TermSearch& s) {
  Terms terms;
  add_array_terms(s.column, s.operand, &terms);
  return s.op.name == "&&" ? TermQuery::any(std::move(terms)) : TermQuery::all(std::move(terms));
}

template <bool WithKeys>
void add_jsonb(TermColumn column, const Datum& value, Terms* out) {
  add_json_terms(column.seed(), value, WithKeys, out);
}

template <bool WithKeys>
bool answers_jsonb(const SearchOperator& op) {
  return op.name == "@>" || (WithKeys && op.name.starts_with('?'));
}

template <bool WithKeys>
Result<TermQuery> search_jsonb(const TermSearch& s) {
  const uint64_t seed = s.column.seed();
  Terms terms;
  if (s.op.name == "@>") {
    // Keys are in most rows: they are only worth reading if there is no scalar.
    add_json_terms(seed, s.operand, false, &terms);
    if (terms.empty() && WithKeys) add_json_terms(seed, s.operand, true, &terms);
  } else if (s.op.name == "?") {
    add_name_term(seed, s.operand, &terms);
  } else {
    const Array names = Array::open(s.operand);
    for (const Datum& name : names.values) add_name_term(seed, name, &terms);
  }
  return s.op.name == "?|" ? TermQuery::any(std::move(terms)) : TermQuery::all(std::move(terms));
}

}  // namespace

const TermOps kArrayTerms{add_array_terms, answers_array, search_array, true};
const TermOps kJsonbTerms{add_jsonb<true>, answers_jsonb<true>, search_jsonb<true>};
const TermOps kJsonbPathTerms{add_jsonb<false>, answers_jsonb<false>, search_jsonb<false>};

}  // namespace quorate::sql
