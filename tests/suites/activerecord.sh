#!/bin/bash
# Active Record 6.1's tests of its PostgreSQL adapter, and of migrations, transactions and locks.
# SUITE_TESTS holds files below test/cases.
. "$(dirname "$0")/lib.bash"
system_libraries ruby ruby-pg ruby-mocha ruby-bcrypt ruby-minitest ruby-i18n ruby-concurrent ruby-tzinfo ruby-zeitwerk
from_source rails/bookworm
begin_suite
admin -c "CREATE DATABASE ${DB}2"
server="adapter: postgresql, host: $PGHOST, port: $PGPORT, username: $PGUSER, min_messages: warning"
cat >config.yml <<YAML
default_connection: postgresql
connections:
  postgresql:
    arunit: {$server, database: $DB}
    arunit2: {$server, database: ${DB}2}
    arunit_without_prepared_statements: {$server, database: $DB, prepared_statements: false}
YAML
cat >suite.rb <<'RUBY'
require "cases/helper"
ARGV.shift(ARGV.index("--")).each { |file| require file }
ARGV.shift
OUTCOMES = File.open("outcomes", "w").tap { |file| file.sync = true }
Minitest::CompositeReporter.prepend(Module.new do
  def record(test)
    outcome = test.skipped? ? "skip" : test.passed? ? "ok" : "FAIL"
    OUTCOMES.puts [outcome, "#{test.klass}##{test.name}", test.failure&.message.to_s.scrub.split.join(" ")].join("\t")
    super
  end
end)
RUBY
[ ${#TESTS[@]} -gt 0 ] || TESTS=($(cd "$SOURCE/activerecord/test/cases" && ls adapters/postgresql/*_test.rb migration/*_test.rb \
  {adapter,calculations,comment,defaults,insert_all,locking,migration,primary_keys,schema_dumper}_test.rb \
  {transaction_isolation,transactions,view}_test.rb))
# Tests are left out if they connect to a socket's path, make the server connect to the default port, or use only mocks.
ARCONFIG=$WORK/config.yml ruby -I"$SOURCE"/{activerecord/{lib,test},activesupport/lib,activemodel/lib} suite.rb "${TESTS[@]/#/cases/}" -- \
  --seed 1 --exclude '/test_connection_error|test_reconnection_error|ForeignTableTest|Migration::TableTest/' >log 2>&1
judge tsv outcomes
