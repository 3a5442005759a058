#!/bin/bash
# Graphile Worker (Node.js, PL/pgSQL): a job queue. Job keys, named queues, retries, then eight workers.
. "$(dirname "$0")/lib.bash"
from_npm graphile-worker graphile-worker@0.18.0
begin
ln -s "$APPS_DIR/graphile-worker/node_modules" .
cat >use.mjs <<'JS'
import { run, makeWorkerUtils, Logger } from 'graphile-worker'
const errors = [], seen = [], N = 400
const logger = new Logger(() => (level, text) => { if (level == 'error' && !/on purpose/.test(text)) errors.push(text.split('\n')[0].replace(/\d+/g, 'N')) })
const options = { connectionString: process.env.URL, logger, pollInterval: 200, concurrency: 4, noHandleSignals: true }
const taskList = { note: async p => { seen.push(p.i) }, bad: async () => { throw new Error('on purpose') } }
const runners = [await run({ ...options, taskList }), await run({ ...options, taskList })], utils = await makeWorkerUtils(options)
await utils.addJob('bad', {}, { maxAttempts: 1 })
await Promise.all([0, 1, 2, 3].map(async w => { for (let i = w; i < N; i += 4)
  await utils.addJob('note', { i }, i % 3 ? { jobKey: 'k' + i } : { queueName: 'q' + i % 2 }).catch(e => errors.push(e.message)) }))
for (const end = Date.now() + 90000; seen.length < N && Date.now() < end;) await new Promise(r => setTimeout(r, 100))
for (const r of runners) await r.stop()
await utils.cleanup({ tasks: ['GC_JOB_QUEUES', 'DELETE_PERMAFAILED_JOBS'] })
console.log(`# ${seen.length} of ${N} jobs run, ${seen.length - new Set(seen).size} twice, ${errors.length} errors`)
for (const e of new Set(errors)) console.log('# ' + e)
process.exit(errors.length || seen.length != N || new Set(seen).size != N ? 1 : 0)
JS
export URL
migrate "migrations" timeout 200 node_modules/.bin/graphile-worker -c "$URL" --schema-only
step "add, replace and remove a job in SQL" sql -c "SELECT graphile_worker.add_job('later', '{}', job_key => 'a', run_at => now() + '1 day')" \
  -c "SELECT graphile_worker.add_job('later', '[1]', job_key => 'a')" -c "SELECT graphile_worker.remove_job('a')"
step "eight workers" timeout 200 node use.mjs
step "no job is left" equal "$(sql -c 'SELECT to_json(j) FROM graphile_worker._private_jobs j LIMIT 5')" ""
finish
