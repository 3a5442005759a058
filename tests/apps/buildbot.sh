#!/bin/bash
# Buildbot (Python, Twisted, SQLAlchemy): changes become build requests, which four workers claim and run.
. "$(dirname "$0")/lib.bash"
from_debian_with_libraries buildbot buildbot buildbot-worker python3-psycopg2
begin
export PYTHONPATH=$USR/lib/python3/dist-packages
buildbot() { timeout 400 /usr/bin/python3 "$USR/bin/buildbot" "$@"; }
migrate "create the master" buildbot create-master --db "$URL" master
cat >master/master.cfg <<PY
from buildbot.plugins import changes, schedulers, steps, util, worker
names = ["w1", "w2", "w3", "w4"]
factory = util.BuildFactory([steps.ShellCommand(command="seq 2000")])
BuildmasterConfig = dict(
    buildbotNetUsageData=None, db={"db_url": "$URL"}, protocols={"pb": {"port": "tcp:$PORT:interface=127.0.0.1"}},
    workers=[worker.LocalWorker(name) for name in names], change_source=[changes.PBChangeSource(user="ada", passwd="secret")],
    schedulers=[schedulers.AnyBranchScheduler(name="all", builderNames=["one", "two", "three"])], collapseRequests=False,
    builders=[util.BuilderConfig(name=name, workernames=names, factory=factory) for name in ("one", "two", "three")])
PY
serve master.log /usr/bin/python3 "$USR/bin/buildbot" start --nodaemon master
must "the master starts" wait_for 300 grep -q "BuildMaster is running" master/twistd.log
send() { buildbot sendchange --master "127.0.0.1:$PORT" --auth ada:secret --who Åsa --branch "b$1" --comments "change $1" "file$1"; }
step "four changes at once" at_once send
built() { [ "$(sql -c 'SELECT count(*) FROM buildsets WHERE complete = 1 AND results = 0')" = 4 ]; }
step "all builds end" wait_for 300 built
step "each request was built once" equal "$(sql -c 'SELECT count(*), count(DISTINCT buildrequestid), max(results) FROM builds')" "12|12|0"
step "the logs are whole" equal "$(sql -c "SELECT count(*) FROM logs WHERE complete = 1 AND num_lines > 2000")" 12
finish
