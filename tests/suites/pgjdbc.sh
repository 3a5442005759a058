#!/bin/bash
# The tests of the JDBC driver 42.7. SUITE_TESTS holds classes such as test.jdbc2.CopyTest.
. "$(dirname "$0")/lib.bash"
needs javac
system_libraries junit4 junit5
from_source libpgjava/trixie
built=$APPS_DIR/pgjdbc
export CLASSPATH=$built/classes:$SOURCE/src/test/resources:$built/usr/share/java/postgresql.jar$(printf ':/usr/share/java/%s.jar' \
  junit4 hamcrest univocity-parsers apiguardian-api opentest4j junit-jupiter-{api,engine,params} junit-vintage-engine \
  junit-platform-{commons,engine,launcher})
# These classes name other hosts or ports, start proxies, or need certificates, password rules, files on the server or
# further libraries.
left_out='Driver|ConnectTimeout|LoginTimeout|ConnectionValid|ConnectionValidTimeout|PGProperty|BaseDataSourceFailoverUrls|Scram'
left_out+='|ChannelBindingRequired|DriverSupportsClassUnloading|CopyLargeFile|TypeCacheDLLStress'
tests=$SOURCE/src/test/java/org/postgresql
files=$(cd "$tests" && find jdbc test/{core,extensions,jdbc*,xa} core/OidValuesCorrectnessTest.java -name '*.java' | sort |
  grep -vE "/($left_out)Test\.java")
compile() { # The argument is a checksum, with which a changed listener is compiled again.
  own_apt download libpostgresql-jdbc-java/trixie && dpkg -x ./*.deb . && mkdir classes || return
  # The set-up of this class updates a system catalog, which would keep all its tests from starting.
  sed -i '/"update pg_description /d' "$tests/test/jdbc2/DatabaseMetaDataTest.java"
  javac -J-XX:TieredStopAtLevel=1 -nowarn -proc:none -encoding UTF-8 -d classes -sourcepath "$SOURCE/src/test/java" \
    "$SUITES/Outcomes.java" "$tests"/test/impl/*.java $(printf "$tests/%s " $files)
}
once pgjdbc compile "$(cksum <"$SUITES/Outcomes.java")"
begin_suite
admin -c 'CREATE DATABASE test' # A test of the list of databases looks for this name.
sql -c "CREATE ROLE $DB LOGIN PASSWORD 'test'" -c "ALTER DATABASE $DB OWNER TO $DB" -c "ALTER DATABASE $DB SET lock_timeout = '20s'" \
  -c "GRANT ALL ON SCHEMA public TO $DB" -c 'CREATE EXTENSION hstore'
printf '%s\n' "test.url.PGHOST=$PGHOST" "test.url.PGPORT=$PGPORT" "test.url.PGDBNAME=$DB" "user=$DB" password=test \
  "privilegedUser=$PGUSER" privilegedPassword= preparethreshold=5 >build.properties
[ ${#TESTS[@]} -gt 0 ] || TESTS=($(sed 's|\.java$||; s|/|.|g' <<<"$files"))
java -ea -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx2g -Dbuild.properties.relative.path="$WORK" \
  -Djunit.jupiter.execution.timeout.default=300s -Djunit.jupiter.extensions.autodetection.enabled=true \
  Outcomes "${TESTS[@]/#/org.postgresql.}" >log 2>&1
judge tsv outcomes
