#!/bin/bash
# Sqitch (Perl, DBD::Pg, psql): migrations. It holds a lock in one session while another changes the schema.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries sqitch sqitch libdbd-pg-perl
begin
export PERL5LIB=$USR/share/perl5:$(echo "$LIB"/perl5/*) SQITCH_TARGET=db:pg:${URL#*:} SQITCH_FULLNAME=Test SQITCH_EMAIL=test@example.invalid TZ=UTC
mkdir deploy revert verify
printf '%%project=shop\n\n' >sqitch.plan
change() { # change NAME DEPLOY REVERT VERIFY
  echo "$1 2020-01-01T00:00:00Z Test <$SQITCH_EMAIL>" >>sqitch.plan
  echo "BEGIN; $2; COMMIT;" >"deploy/$1.sql"; echo "BEGIN; $3; COMMIT;" >"revert/$1.sql"; echo "$4" >"verify/$1.sql"
}
change users 'CREATE TABLE users (id serial PRIMARY KEY); INSERT INTO users DEFAULT VALUES' 'DROP TABLE users' 'TABLE users'
change email 'CREATE EXTENSION citext; ALTER TABLE users ADD email citext UNIQUE' 'DROP EXTENSION citext CASCADE' 'SELECT email FROM users'
migrate "deploy" timeout 200 sqitch deploy --verify
step "revert" timeout 200 sqitch revert -y --to users
step "deploy again" timeout 200 sqitch deploy
step "verify" timeout 200 sqitch verify
step "log" equal "$(timeout 200 sqitch log --no-headers --format 'format:%e' | xargs)" "deploy revert deploy deploy"
finish
