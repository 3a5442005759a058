#!/bin/bash
# pg-boss (TypeScript): a job queue on partitioned tables. Policies, retries, dead letters, four workers, maintenance.
. "$(dirname "$0")/lib.bash"
from_npm pg-boss pg-boss@12.40.0
begin
ln -s "$APPS_DIR/pg-boss/node_modules" .
use() { timeout 300 node --input-type=module -e "
import { PgBoss } from 'pg-boss'; import assert from 'assert'
const boss = new PgBoss('$URL'); await boss.start()
$1
await boss.stop()"; }
migrate "start" use ""
step "jobs" use "
await boss.createQueue('dead'); await boss.createQueue('once', { policy: 'short' })
await boss.createQueue('mail', { partition: true, retryLimit: 0, deadLetter: 'dead' })
assert(await boss.send('once')); assert.equal(await boss.send('once'), null)
await boss.insert('mail', Array.from({ length: 100 }, (_, i) => ({ data: { i } })))
const seen = []
await Promise.all([1, 2, 3, 4].map(async () => {
  for (let jobs; (jobs = await boss.fetch('mail', { batchSize: 3 })).length;)
    for (const job of jobs) { seen.push(job.data.i); await boss[job.data.i % 10 ? 'complete' : 'fail']('mail', job.id) } }))
assert.deepEqual([seen.length, new Set(seen).size, (await boss.fetch('dead', { batchSize: 99 })).length], [100, 100, 10])
await boss.schedule('once', '0 3 * * *'); await boss.supervise(); await boss.getQueueStats('mail'); await boss.deleteQueue('mail')"
finish
