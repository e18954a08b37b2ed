// Sends generated requests through every member of a mixed cluster, in every state that changes how they are applied, and compares
// the members. test/DESIGN.md lists the variables that select releases, seeds and states.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { commitSeed } from '@quorate/base/testing';
import {
  AlarmAction,
  AlarmType,
  type AnyMethodInfo,
  CompactionRequest,
  PermissionType,
  type RequestOp,
  services,
  TxnRequest,
  toJson,
} from '@quorate/proto';
import { eventually, type TestMember } from '../harness/cluster.ts';
import { isSelected, roundsOr } from '../harness/settings.ts';
import { needs } from '../harness/tools.ts';
import { GO_PROGRAMS, MixedCluster } from './mixed-cluster.ts';
import { draw, pick, toJsonValue, toProtobuf } from './requests.ts';

const { KV, Lease, Auth, Maintenance } = services;
const { NOSPACE, CORRUPT } = AlarmType;
const SEED = commitSeed();
const REQUESTS = roundsOr(100);

const AUTH_CHANGES = Object.values(Auth).filter(({ path }) => /Add|Delete|Grant|Revoke|Change/.test(path));
const WRITES = [
  KV.Put,
  KV.Put,
  KV.DeleteRange,
  ...Array(7).fill(KV.Txn),
  KV.Compact,
  Lease.LeaseGrant,
  Lease.LeaseRevoke,
];

interface State {
  readonly name: string;
  readonly alarms: readonly AlarmType[];
  readonly auth?: true;
  readonly expires?: true;
}

interface Sent {
  readonly succeeded: boolean;
  readonly txn: TxnRequest | undefined;
  readonly text: string;
}

const ALL_STATES: readonly State[] = [
  { name: 'plain', alarms: [] },
  { name: 'NOSPACE', alarms: [NOSPACE] },
  { name: 'CORRUPT', alarms: [CORRUPT] },
  { name: 'both alarms', alarms: [CORRUPT, NOSPACE] },
  { name: 'auth', alarms: [], auth: true },
  { name: 'auth and NOSPACE', alarms: [NOSPACE], auth: true },
  { name: 'expiring leases', alarms: [], auth: true, expires: true },
];
const STATES = ALL_STATES.filter(({ name }) => isSelected(name));

const operations = ({ success, failure }: TxnRequest): RequestOp[] =>
  [...success, ...failure].flatMap((op) => (op.requestTxn ? operations(op.requestTxn) : [op]));

/** What can crash or split a cluster of Go members alone, as MIGRATION.md lists it. Such a request goes to the Quorate member. */
function harmsGo(minor: number, state: State, isPermitted: boolean, txn: TxnRequest | undefined): boolean {
  if (minor <= 5 && state.alarms.length > (isPermitted ? 1 : 0)) return true;
  if (txn === undefined) return false;
  const reads = [...txn.success, ...txn.failure].flatMap(({ requestRange }) => requestRange ?? []);
  if (minor <= 6 && reads.some(({ revision }) => revision !== 0 || !isPermitted)) return true;
  const all = operations(txn);
  return (
    all.some((op) => op.requestDeleteRange) &&
    all.some(({ requestPut: put }) => put?.ignoreValue || put?.ignoreLease)
  );
}

/** Whether it may delete a key and put it again. Only a range without an end passes the check for duplicate keys. */
function mayRecreate(txn: TxnRequest): boolean {
  const all = operations(txn);
  return all.some(
    ({ requestDeleteRange: deletion }, at) =>
      deletion?.rangeEnd[0] === 0 &&
      all.slice(at).some(({ requestPut: put }) => put && Buffer.compare(put.key, deletion.key) >= 0),
  );
}

/** @returns the token of a user who may read and write from `a` to `c`, and write up to `f` */
async function enableAuth(cluster: MixedCluster, member: TestMember): Promise<string> {
  await cluster.call(member, Auth.RoleAdd, { name: 'app' });
  for (const perm of [
    { permType: PermissionType.READWRITE, key: 'a', rangeEnd: 'd' },
    { permType: PermissionType.WRITE, key: 'd', rangeEnd: 'g' },
  ])
    await cluster.call(member, Auth.RoleGrantPermission, { name: 'app', perm });
  for (const name of ['root', 'app']) {
    await cluster.call(member, Auth.UserAdd, { name, password: name });
    await cluster.call(member, Auth.UserGrantRole, { user: name, role: name });
  }
  await cluster.call(member, Auth.AuthEnable);
  const login = async (name: string) =>
    (await cluster.call(member, Auth.Authenticate, { name, password: name })).token;
  const token = await login('app');
  cluster.token = await login('root');
  await cluster.assertEqual('after enabling auth');
  return token;
}

for (const go of GO_PROGRAMS) {
  test(`members agree after generated requests beside ${go} (TEST_SEED=${SEED})`, needs(go), async (t) => {
    const cluster = new MixedCluster(go);
    t.after(() => cluster.dispose());
    const members = await cluster.found('ours', 'go', 'go');
    const [ours] = members;
    const random = seededRandom(SEED);
    let appToken: string | undefined;
    // A compaction at one of these revisions can make the Go members lose the key and exit, whichever member got the request.
    const recreations = new Set<number>();

    async function sendOne(state: State, revision: number): Promise<Sent> {
      const method: AnyMethodInfo = pick(random, random.nextBelow(5) === 0 ? AUTH_CHANGES : WRITES);
      const drawn = draw(method.request, { random, revision, ttls: state.expires ? [-1, 0, 2] : [3600] });
      const bytes = toProtobuf(drawn, random);
      if (method === KV.Compact && recreations.has(CompactionRequest.decode(bytes).revision))
        return sendOne(state, revision);
      const token = pick(random, [cluster.token, cluster.token, appToken, appToken, undefined]);
      const isRoot = token === cluster.token;
      const txn = method === KV.Txn ? TxnRequest.decode(bytes) : undefined;
      const member = harmsGo(cluster.minor, state, isRoot, txn) ? ours : pick(random, members);
      const isJson = member === ours && random.nextBelow(4) === 0;
      const body = JSON.stringify(toJsonValue(drawn));
      const headers = token === undefined ? {} : { Authorization: token };
      const outcome = isJson
        ? await fetch(member.clientURL + method.http[0], { method: 'POST', headers, body }).then(
            async (response) => {
              const text = await response.text();
              return response.ok ? 'OK' : text;
            },
          )
        : await cluster.send(member, method.path, bytes, token).then(() => 'OK', String);
      const request = isJson
        ? body
        : `${bytes.toString('hex')} ${toJson(method.request as never, method.request.decode(bytes))}`;
      return {
        succeeded: outcome === 'OK',
        txn,
        text: `${state.name}: ${method.path} ${request} to ${member.name}${isRoot ? '' : ', not as root'}: ${outcome}`,
      };
    }

    for (const state of STATES) {
      if (state.auth) appToken ??= await enableAuth(cluster, ours);
      const setAlarms = async (action: AlarmAction) => {
        // A Quorate member would clear an alarm of its own.
        for (const alarm of state.alarms)
          await cluster.call(ours, Maintenance.Alarm, {
            action,
            alarm,
            memberID: alarm === CORRUPT ? 0n : goId,
          });
      };
      const goId = (await cluster.call(members[1], Maintenance.Status)).header?.memberId;
      for (const key of 'abcdefgh') await cluster.call(ours, KV.Put, { key, value: 'x' });
      await setAlarms(AlarmAction.ACTIVATE);
      let revision = await cluster.commonRevision(state.name);
      let successes = 0;
      for (let sent = 1; sent <= REQUESTS; sent++) {
        const { succeeded, txn, text } = await sendOne(state, revision);
        if (succeeded) successes++;
        const before = revision;
        revision = await cluster.commonRevision(text);
        // Leases may have expired around it.
        if (txn && mayRecreate(txn)) for (let at = before + 1; at <= revision; at++) recreations.add(at);
        if (sent % 25 === 0 && !state.alarms.includes(CORRUPT)) await cluster.assertEqual(`after ${text}`);
      }
      assert.equal((await cluster.call(ours, Maintenance.Alarm)).alarms.length, state.alarms.length);
      await setAlarms(AlarmAction.DEACTIVATE);
      if (state.expires) {
        const { ID } = await cluster.call(ours, Lease.LeaseGrant, { TTL: 3 });
        await eventually(
          'the leases to expire',
          30_000,
          async () =>
            (await cluster.call(ours, Lease.LeaseLeases)).leases.every((lease) => lease.ID !== ID) ||
            undefined,
        );
      }
      await cluster.assertEqual(`after the state "${state.name}"`);
      t.diagnostic(`${state.name}: ${successes} of ${REQUESTS} succeeded`);
      assert.ok(successes > 0 && successes < REQUESTS);
    }
    assert.doesNotMatch(ours.log, /keys differ from a Go etcd member/);
  });
}
