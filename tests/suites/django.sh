#!/bin/bash
# Django 4.2's tests of its database layer, on psycopg2. SUITE_TESTS holds labels such as postgres_tests.test_array.
. "$(dirname "$0")/lib.bash"
with_python
from_source python-django/trixie
begin_suite
admin -c "CREATE DATABASE ${DB}_other"
[ ${#TESTS[@]} -gt 0 ] || TESTS=(postgres_tests schema migrations backends introspection inspectdb constraints indexes queries
  expressions expressions_window aggregation db_functions select_for_update transactions bulk_create model_fields)
cat >suite_settings.py <<PY
import sys
sys.modules["psycopg"] = None
DATABASES = {alias: dict(ENGINE="django.db.backends.postgresql", NAME=name, USER="$PGUSER", HOST="$PGHOST", PORT=$PGPORT,
                         TEST=dict(NAME=name + "_test"))
             for alias, name in dict(default="$DB", other="${DB}_other").items()}
SECRET_KEY, USE_TZ, DEFAULT_AUTO_FIELD = "tests", False, "django.db.models.AutoField"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
TEST_RUNNER = "suite_runner.Runner"
PY
cat >suite_runner.py <<PY
import unittest
from django.contrib.postgres import operations
from django.test.runner import DiscoverRunner

# The set-up of postgres_tests installs bloom. Without it, only the tests that use bloom must fail.
if not $(admin -c "SELECT count(*) FROM pg_available_extensions WHERE name = 'bloom'"):
    operations.BloomExtension.database_forwards = lambda *args: None
out = open("$WORK/outcomes", "w", buffering=1)

def note(outcome, test, reason=""):
    print(outcome, getattr(test, "test_case", test).id(), " ".join(reason.split()), sep="\t", file=out)

class Result(unittest.TextTestResult):
    def addSuccess(self, test): note("ok", test); super().addSuccess(test)
    def addSkip(self, test, why): note("skip", test, why); super().addSkip(test, why)
    def addError(self, test, e): note("FAIL", test, repr(e[1])); super().addError(test, e)
    def addFailure(self, test, e): note("FAIL", test, repr(e[1])); super().addFailure(test, e)
    def addSubTest(self, test, sub, e): e and note("FAIL", test, repr(e[1])); super().addSubTest(test, sub, e)

class Runner(DiscoverRunner):
    def get_resultclass(self): return Result
PY
PYTHONPATH=$WORK:$SOURCE "$PYTHON" "$SOURCE/tests/runtests.py" --settings suite_settings --noinput --parallel 1 "${TESTS[@]}" >log 2>&1
judge tsv outcomes
