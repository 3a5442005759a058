#!/bin/bash
# A node whose libstemmer or ICU behaves differently refuses the indexes that depend on it, instead of missing their
# rows, until REINDEX has rebuilt them. A preloaded library plays the other version.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs cc
if grep -qE '__[at]san_init' "$quorate"; then skip "a sanitizer must be the first library"; fi
ldd "$quorate" | grep -q libstemmer || skip "the libraries are linked statically"

# The other stemmer drops an r at the start of a stem. The other ICU gives É no lower case, and its collators another version.
cc -shared -fPIC -xc -o "$cluster_dir/stemmer.so" - <<'EOF' || fail "cc"
#define _GNU_SOURCE
#include <dlfcn.h>
static __thread int dropped;
const char* sb_stemmer_stem(void* stemmer, const char* word, int size) {
  const char* (*real)(void*, const char*, int) = dlsym(RTLD_NEXT, "sb_stemmer_stem");
  const char* stem = real(stemmer, word, size);
  dropped = stem[0] == 'r';
  return stem + dropped;
}
int sb_stemmer_length(void* stemmer) {
  int (*real)(void*) = dlsym(RTLD_NEXT, "sb_stemmer_length");
  return real(stemmer) - dropped;
}
EOF
cc -shared -fPIC -xc -o "$cluster_dir/icu.so" - <<'EOF' || fail "cc"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <unicode/uchar.h>
#include <unicode/ucol.h>
#define TEXT(name) #name
#define VERSIONED(name) TEXT(name)
UChar32 u_tolower(UChar32 c) {
  static UChar32 (*real)(UChar32);
  if (!real) real = dlsym(RTLD_NEXT, VERSIONED(u_tolower));
  return c == 0xc9 ? c : real(c);
}
void ucol_getVersion(const UCollator* collator, UVersionInfo version) {
  for (int i = 0; i < U_MAX_VERSION_LENGTH; ++i) version[i] = 1;
}
EOF
restart_with() { # node, library
  kill "${node_pid[$1]}" && wait "${node_pid[$1]}"
  LD_PRELOAD=${2:+$cluster_dir/$2} node_start "$1"
  wait_sql "$1"
}
refuses() { # node, statement, part of the message
  local answer
  answer=$(insist "$1" "$2")
  [[ $answer == *ERROR*"$3"*"REINDEX TABLE public."* ]] || fail "$2: expected a refusal with \"$3\", got \"$answer\""
}
gives() { expect "$(insist "$1" "$2")" "$3" "$2"; }

cluster_start
wait_replicated
gives 1 "CREATE EXTENSION citext; CREATE EXTENSION pg_trgm;
  CREATE TABLE by_expression (id int PRIMARY KEY, body text);
  CREATE INDEX stems ON by_expression USING gin (to_tsvector('english', body));
  CREATE TABLE by_column (body text, words tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED);
  CREATE TABLE by_hand (id int PRIMARY KEY, words tsvector); CREATE INDEX vectors ON by_hand USING gin (words);
  CREATE TABLE unstemmed (id int PRIMARY KEY, body text); CREATE INDEX ON unstemmed USING gin (to_tsvector('simple', body));
  CREATE TABLE parted (id int, name text) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF parted DEFAULT;
  CREATE INDEX ON parted (lower(name));
  CREATE TABLE account (name citext PRIMARY KEY); CREATE TABLE login (name citext REFERENCES account);
  CREATE TABLE animal (name text); CREATE INDEX trigrams ON animal USING gin (name gin_trgm_ops);
  CREATE TABLE plain (name text PRIMARY KEY); CREATE INDEX ON plain (md5(name));
  CREATE COLLATION swedish (PROVIDER = icu, LOCALE = 'sv'); CREATE TABLE sorted (name text COLLATE swedish PRIMARY KEY);
  INSERT INTO sorted VALUES ('a');
  INSERT INTO by_expression VALUES (1, 'running'); INSERT INTO by_column VALUES ('running');
  INSERT INTO by_hand VALUES (1, to_tsvector('running')); INSERT INTO parted VALUES (1, 'Émile');
  INSERT INTO account VALUES ('Émile'); INSERT INTO animal VALUES ('Éland')" ""
by_expression="SELECT count(*) FROM by_expression WHERE to_tsvector('english', body) @@ to_tsquery('runs')"
by_column="SELECT count(*) FROM by_column WHERE words @@ to_tsquery('runs')"

echo "one node has another stemmer"
restart_with 3 stemmer.so
refuses 3 "$by_expression" 'index "stems" was built with another version of libstemmer'
refuses 3 "INSERT INTO by_expression VALUES (2, 'runs')" 'index "stems"'
refuses 3 "DELETE FROM by_expression WHERE id = 1" 'index "stems"'
refuses 3 "$by_column" 'column "words" of table "by_column"'
refuses 3 "SELECT id FROM by_hand WHERE words @@ to_tsquery('runs')" 'index "vectors"'
gives 3 "SELECT body FROM by_expression WHERE id = 1; SELECT words FROM by_column" $'running\n'"'run':1"
gives 3 "INSERT INTO unstemmed VALUES (1, 'running'); SELECT count(*) FROM account WHERE name = 'ÉMILE'" 1
gives 1 "$by_expression; $by_column" $'1\n1'
grep -q 'index "stems" was built with another version of libstemmer' "$cluster_dir/n3.log" || fail "no warning at the start"

echo "that node rebuilds, and the others refuse"
gives 3 "REINDEX INDEX stems; REINDEX TABLE by_column" ""
[[ $(sql 3 "REINDEX TABLE CONCURRENTLY by_hand") == *'WARNING:  column "words"'*UPDATE* ]] || fail "no warning of old vectors"
gives 3 "SET enable_seqscan = off; $by_expression; $by_column; SELECT words FROM by_column" $'1\n1\n'"'un':1"
refuses 1 "$by_expression" 'index "stems"'
gives 3 "CREATE INDEX later ON plain USING gin (to_tsvector('english', name))" ""
refuses 1 "INSERT INTO plain VALUES ('running')" 'index "later"'
gives 1 "DROP INDEX later; REINDEX TABLE by_expression; REINDEX TABLE by_column; TRUNCATE by_hand" ""
gives 2 "$by_expression; $by_column; INSERT INTO by_hand VALUES (1, '')" $'1\n1'

echo "one node has another ICU"
restart_with 3 icu.so
refuses 3 "SELECT * FROM account WHERE name = 'Émile'" 'index "account_pkey" was built with another version of ICU'
refuses 3 "INSERT INTO login VALUES ('Émile')" 'index "account_pkey"'
refuses 3 "SELECT * FROM parted WHERE lower(name) = lower('Émile')" 'index "part_lower_idx"'
refuses 3 "INSERT INTO parted VALUES (2, 'Éva')" 'index "part_lower_idx"'
refuses 3 "SELECT * FROM animal WHERE name LIKE 'Éla%'" 'index "trigrams"'
gives 3 "TABLE account; INSERT INTO plain VALUES ('Émile')" "Émile"
for statement in "TABLE sorted ORDER BY name" "SELECT FROM sorted WHERE name > 'a'" "TABLE sorted FOR UPDATE" \
  "INSERT INTO sorted VALUES ('b')" "CREATE INDEX ON sorted (md5(name))"; do
  refuses 3 "$statement" 'index "sorted_pkey" was built with another version of ICU'
done
grep -q 'collation "swedish" has version mismatch' "$cluster_dir/n3.log" || fail "no warning about the collation"
gives 3 "TABLE sorted" a
gives 3 "REINDEX TABLE sorted; TABLE sorted ORDER BY name" a
gives 1 "REINDEX TABLE sorted" ""
gives 3 "REINDEX TABLE parted" ""
gives 3 "SET enable_seqscan = off; SELECT id FROM parted WHERE lower(name) = lower('Émile')" 1
gives 1 "REINDEX TABLE parted" ""
restart_with 3 ""
gives 3 "SELECT count(*) FROM account WHERE name = 'éMILE'" 1
echo "changed libraries: passed"
