// Fencing stops a holder that has lost its lock without noticing. Needs a member on 127.0.0.1:2379.
import assert from 'node:assert/strict';
import { EtcdClient } from 'quorate/client';

/** An external system remembers the highest token that it has seen, and rejects lower ones. */
let highestToken = 0;
function writeReport(token: number): void {
  if (token < highestToken) throw new Error(`stale token ${token}`);
  highestToken = token;
}

await using etcd = new EtcdClient();

// The first holder stalls until its lease is gone.
await using stalled = await etcd.lock('examples/locks/report');
await etcd.lease.revoke(stalled.lease);

await etcd.withLock('examples/locks/report', ({ token }) => writeReport(token));

// When it wakes up, both the external system and etcd reject its writes.
assert.throws(() => writeReport(stalled.token), /stale token/);
const { succeeded } = await etcd.txn().ifHeld(stalled).put('examples/report', 'stale').commit();
assert.equal(succeeded, false);
console.log(`token ${highestToken} fenced off token ${stalled.token}`);
