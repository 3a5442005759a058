#!/usr/bin/env python3
"""Prints random calls of text search: the parser, stemmers, queries, ranks and headlines.

    random_search.py SEED COUNT
"""

import random
import sys
from collections.abc import Sequence

rng = random.Random(int(sys.argv[1]))
pick = rng.choice
FRAGMENTS = [*"aex1 0 ...--__@//:+~&;#<>=!?'\"é٣\u0301\u2003",
             "ab", "com", ".org", "42", "E5", "://", "..", ":80", "a.bc",
             "<b", "</", "/>", "<!--", "-->", "<?x", "<!D", "<script", "</style>", "&#x", "\\a ", "Жук", "1.2"]
SYNTAX = [*"ab  &|!()':*,-\"\\12AC<>", "<->", "<2>", " or ", "OR", "the", "cats", "x-y", " & "]
LEXEMES = ["cat", "dog", "fish", "bird", "catalog", "do"]
PROSE = LEXEMES + ["the", "of", "cats", "running", "a", "12", "3.5", "dog-fish", "<i>", "&amp;", "http://cat.org/dog",
                   "elephant", "window,", "yesterday.", "garden", "ox"]
LATIN = "a e i o u y b d g k l m n r s t ing ed en er es ation mente heid lar nya ssa ä é ó ı ã ș"
SYLLABLES = {
    **dict.fromkeys("basque catalan danish dutch english finnish french german hungarian indonesian irish italian "
                    "lithuanian norwegian portuguese romanian serbian spanish swedish turkish simple".split(), LATIN),
    "arabic": "ال ك ت ب ون ات ها م ي", "armenian": "ա ներ ի ում տ կ ով", "greek": "α ος ουμε κ λ τ ικ ές Σ",
    "hindi": "क र ता ने ों ल ing", "nepali": "क र मा हरू ले को", "russian": "а ов ами к н ё ость ся И ing",
    "tamil": "க ள் ம ர கள் ின்", "yiddish": "גע ל ער ן ט א ונג",
}


def mixed(parts: Sequence[str], most: int, separator: str = "") -> str:
    return "$$" + separator.join(rng.choices(parts, k=rng.randint(0, most))) + "$$"


def vector() -> str:
    def entry() -> str:
        places = [f"{pick([*range(1, 10), 150])}{pick(['', '', *'ABC'])}" for _ in range(pick([0, 1, 1, 1, 2, 2, 4]))]
        return pick(LEXEMES) + (":" + ",".join(places) if places else "")
    return "'" + " ".join(entry() for _ in range(rng.randint(0, 8))) + "'::tsvector"


def tree(depth: int, words: Sequence[str]) -> str:
    if depth == 0 or rng.random() < 0.2:
        return pick(words)
    if rng.random() < 0.15:
        return "!" + tree(depth - 1, words)
    joined = f"{tree(depth - 1, words)} {pick('& & | | <-> <-> <2> <0>'.split())} {tree(depth - 1, words)}"
    return f"({joined})" if rng.random() < 0.7 else joined


def query(depth: int = 3, words: Sequence[str] = (*LEXEMES, "ca:*", "d:*BD", "dog:A", "fish:CD")) -> str:
    return f"'{tree(rng.randint(0, depth), words)}'::tsquery"


def tokens() -> str:
    return f"array_agg(t) FROM ts_parse('default', {mixed(FRAGMENTS, 30)}) t"


def stems() -> str:
    language = pick(list(SYLLABLES))
    return f"to_tsvector('{language}', {mixed(SYLLABLES[language].split() + [' '] * 4, 200)})"


def syntax() -> str:
    if rng.random() < 0.3:
        return f"to_tsquery('english', '{tree(4, ['cats', 'the', 'a', 'dog:*A', 'cat-of-dog'])}')"
    form = pick(["%L::tsvector", "%L::tsquery", "to_tsquery(%L)", "plainto_tsquery(%L)", "phraseto_tsquery(%L)",
                 "websearch_to_tsquery(%L)", "websearch_to_tsquery(%L)"])
    return f"attempt('{form}', {mixed(SYNTAX, 9)})"


def ranks() -> str:
    arguments = pick(["", "'{0.3,0,-1,0.9}', "]) + "v, q" + pick(["", f", {rng.randrange(64)}"])
    return f"v @@ q, ts_rank({arguments}), ts_rank_cd({arguments}) FROM (VALUES ({vector()}, {query(4)})) t (v, q)"


def headline() -> str:
    least = rng.randint(1, 6)
    options = (f"MinWords={least}, MaxWords={least + rng.randint(1, 6)}, ShortWord={rng.randint(0, 5)}, "
               f"MaxFragments={pick([0, 0, 0, 1, 2, 5])}, HighlightAll={rng.random() < 0.1}")
    return f"ts_headline({mixed(PROSE, 70, ' ')}, {query(2)}, '{options}')"


def algebra() -> str:
    return pick([f"ts_rewrite({query(4, 'abc')}, {query(1, 'abc')}, {pick([query(2, 'axy'), 'tsquery $$$$'])})",
                 f"querytree({query()}), {query()} @> {query(1)}, {vector()} || {vector()}",
                 f"array_agg(v ORDER BY v) FROM unnest(ARRAY[{', '.join(vector() for _ in range(8))}]) v",
                 f"array_agg(q ORDER BY q) FROM unnest(ARRAY[{', '.join(query(2, 'abc') for _ in range(12))}]) q"])


print(r"""CREATE DATABASE letters TEMPLATE template0 LC_CTYPE 'C.UTF-8';
\set QUIET on
\connect letters
SET client_min_messages = warning;
SET default_text_search_config = english;
CREATE FUNCTION attempt(form text, argument text, OUT answer text) LANGUAGE plpgsql AS $$
BEGIN EXECUTE format('SELECT ' || form, argument) INTO answer;
EXCEPTION WHEN OTHERS THEN answer := SQLSTATE || ' ' || SQLERRM; END $$;""")
for _ in range(int(sys.argv[2])):
    print(f"SELECT {pick([tokens, tokens, stems, syntax, syntax, ranks, ranks, headline, headline, algebra])()};")
