import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { InternalAuthenticateRequest, InternalRaftRequest, PutRequest, V2Request } from '@quorate/proto';
import { type Entry, EntryType } from '@quorate/raft';
import { V2Store } from '@quorate/v2store';
import type { MembershipApi } from '../../contracts/member-api.ts';
import { agreementOf } from '../../contracts/testing/stand-ins.ts';
import { pinWithLog } from './rescued-log.ts';
import type { StoreSource } from './store-source.ts';

const STORE_INDEX = 7;

function entry(index: number, request: Partial<InternalRaftRequest>): Entry {
  const data = InternalRaftRequest.encode(InternalRaftRequest.create(request));
  return { index, term: 2, type: EntryType.EntryNormal, data };
}

const put = (index: number): Entry => entry(index, { put: PutRequest.create({ key: Buffer.from('key') }) });

/** The keys of the log's bucket, and its losses. */
async function rescue(log: Entry[], appliedIndex = STORE_INDEX, { mayReadV2 = true } = {}) {
  const salvage = async () => ({ position: { index: STORE_INDEX, term: 2 }, losses: [] });
  const [bucket] = await pinWithLog(
    { salvage } as unknown as StoreSource,
    {
      membership: { clusterVersion: () => '3.7.0' } as MembershipApi,
      agreement: agreementOf({ entriesAfter: () => log }),
    },
    {
      member: { v2: new V2Store(), appliedIndex: () => appliedIndex },
      clock: systemClock,
      isAllowed: () => mayReadV2,
    },
  );
  if (bucket === undefined) return undefined;
  const { losses } = JSON.parse(String(bucket.records.at(-1)?.[1])) as { losses: string[] };
  return { indexes: bucket.records.slice(0, -1).map(([key]) => Number(String(key).split('/')[1])), losses };
}

test('a rescue leaves out logins, and is an ordinary snapshot if no other entry remains', async () => {
  const login = entry(8, { authenticate: InternalAuthenticateRequest.create({ simpleToken: 'valid' }) });
  assert.deepEqual(await rescue([login, put(9)]), { indexes: [9], losses: [] });
  assert.equal(await rescue([login]), undefined);
});

test('a rescue has a v2 entry only if it is unapplied, outside the membership, and the caller may read it', async () => {
  const v2 = (index: number, path: string) => entry(index, { v2: V2Request.create({ method: 'PUT', path }) });
  const log = [v2(8, '/1/applied'), v2(9, '/0/version'), v2(10, '/1/key'), put(11)];
  assert.deepEqual((await rescue(log, 8))?.indexes, [10, 11]);
  assert.deepEqual((await rescue(log, 8, { mayReadV2: false }))?.indexes, [11]);
});

test('a rescue names the entries that neither the store nor the log has', async () => {
  const losses = ['log entries 8 to 10 are missing'];
  assert.deepEqual(await rescue([put(11)], 11), { indexes: [11], losses });
  assert.deepEqual(await rescue([], 10), { indexes: [], losses });
});
