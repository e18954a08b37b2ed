import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foundCluster, type History } from '@quorate/storage';
import { defaultConfig } from '../../config/index.ts';
import type { MemberStanding } from '../../contracts/healing.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import type { RestartVerdict } from '../../datadir/evidence/restart-verdict.ts';
import { parseInitialCluster } from '../../state/membership/urls.ts';
import { memberOf, peerUrlsOf, standingOf } from '../testing/fixtures.ts';
import { askForCopies, type CopySearch } from './ask-for-copies.ts';

const LAST = { index: 10, term: 2 };
const historyOf = (id: string, ...ancestors: string[]): History => ({ id, ancestors }) as unknown as History;
const OWN = historyOf('a');

interface Scene {
  /** By ID. Unless it says otherwise, a peer serves and has committed the log of member 1, which asks. */
  readonly peers: Record<number, Partial<MemberStanding>>;
  readonly known?: readonly number[];
  readonly listed?: readonly number[];
  readonly clusterId?: bigint;
  readonly forked?: boolean;
  readonly config?: Partial<CopySearch['config']>;
  readonly hasClosed?: boolean;
}

function verdictIn({ peers, known = [1, 2, 3], listed = known, ...scene }: Scene): Promise<RestartVerdict> {
  const { clusterId = 9n } = scene;
  const member = {
    memberId: 1n,
    clusterId,
    membership: { members: () => known.map((id) => memberOf(id)) },
    agreement: { history: () => OWN, isForeign: () => scene.forked === true },
  } as unknown as CopySearch['member'];
  const initialCluster = known.map((id) => `m${id}=${peerUrlsOf(id)}`).join(',');
  const ask: CopySearch['ask'] = async (urls) => {
    const [, fields] = Object.entries(peers).find(([id]) => `${peerUrlsOf(Number(id))}` === `${urls}`) ?? [];
    const members = listed.map((id) => memberOf(id));
    return fields
      ? standingOf(members, { clusterId, history: OWN, committed: LAST, ...fields })
      : { kind: 'silent', reason: '' };
  };
  const config = { ...defaultConfig(), name: 'm1', initialCluster, ...scene.config };
  return askForCopies({ member, config, ask }, scene.hasClosed ? undefined : LAST);
}

const both = (fields: Partial<MemberStanding>): Scene['peers'] => ({ 2: fields, 3: fields });
const recoveredAt = (last: LogPosition): Partial<MemberStanding> => ({
  history: historyOf('b', 'a'),
  committed: { index: 99, term: 9 },
  recoveryPoints: [{ historyId: 'b', predecessor: 'a', last }],
});
const GO = { history: undefined, committed: undefined, hasQuorum: undefined };
const BEHIND = { committed: { index: 9, term: 2 }, hasQuorum: false };
const ONLY_ITSELF = `m1=${peerUrlsOf(1)}`;
const HEALING = { initialCluster: ONLY_ITSELF, selfHeal: {} as never };
const { clusterId: FOUNDED } = foundCluster(parseInitialCluster(ONLY_ITSELF), 'etcd-cluster', 'm1');

const SCENES: Record<string, [RestartVerdict, Scene]> = {
  'the others serve': ['exit', { peers: both({}) }],
  'a later leader has committed a shorter log': [
    'exit',
    { peers: both({ committed: { index: 8, term: 3 } }) },
  ],
  'the others are silent': ['wait', { peers: {} }],
  'the others have lost their files too': [
    'wait',
    { peers: both({ isSick: true, sickCauses: ['files-lost'] }) },
  ],
  'the others belong to another cluster': ['wait', { peers: both({ clusterId: 8n }) }],
  'the others have founded the cluster again': ['wait', { peers: both({ history: historyOf('z') }) }],
  'the others were restored from a backup': ['wait', { peers: both({ history: historyOf('b', 'a') }) }],
  'the others have forked': ['wait', { peers: both({ committed: { index: 20, term: 3 } }), forked: true }],
  'one peer has its writes': ['offer', { peers: { 2: {} } }],
  'one of the others is sick': ['offer', { peers: { 2: {}, 3: { isSick: true } } }],
  'the others have its writes, but no quorum': ['offer', { peers: both({ hasQuorum: false }) }],
  'the only peer lags': ['wait', { peers: { 2: BEHIND } }],
  'the only peer lags, but it has closed its files': ['offer', { peers: { 2: BEHIND }, hasClosed: true }],
  'its peer in a pair has its writes': ['offer', { peers: { 2: {} }, known: [1, 2] }],
  'its peer in a pair serves alone': ['exit', { peers: { 2: { isAlone: true } }, known: [1, 2] }],
  'its peer in a pair holds the record, but has lost its files': [
    'wait',
    { peers: { 2: { isAlone: true, sickCauses: ['files-lost'] } }, known: [1, 2] },
  ],
  'it is the only member': ['wait', { peers: {}, known: [1] }],
  'a recovery has its writes': ['exit', { peers: { 2: recoveredAt(LAST) }, listed: [2], forked: true }],
  'a recovery lacks a write': ['wait', { peers: { 2: recoveredAt({ index: 9, term: 2 }) }, listed: [2] }],
  'members that it does not know serve': ['exit', { peers: { 2: {}, 4: {}, 5: {} }, listed: [2, 4, 5] }],
  'members that it does not know are silent': ['offer', { peers: { 2: {} }, listed: [2, 4, 5] }],
  'a quorum of Go members runs': ['exit', { peers: both(GO) }],
  'one Go member runs': ['wait', { peers: { 2: GO } }],
  'a Go member has forced a new cluster': ['wait', { peers: { 2: GO }, listed: [2] }],
  'its flags would found a cluster of one': [
    'wait',
    { peers: both({}), config: { initialCluster: ONLY_ITSELF } },
  ],
  'it heals, but its flags would found another cluster': ['wait', { peers: both({}), config: HEALING }],
  'it heals, and the cluster that it founded alone would dial it': [
    'exit',
    { peers: both({}), config: HEALING, clusterId: FOUNDED },
  ],
  'it heals, but the cluster that it founded alone has removed it': [
    'wait',
    { peers: both({}), config: HEALING, clusterId: FOUNDED, listed: [2, 3] },
  ],
  'it heals, and its flags do not list it': [
    'exit',
    { peers: both({}), config: { ...HEALING, name: 'other' } },
  ],
  'its flags found no cluster': [
    'exit',
    { peers: both({}), config: { initialCluster: ONLY_ITSELF, initialClusterState: 'existing' } },
  ],
};

for (const [name, [verdict, scene]] of Object.entries(SCENES))
  test(`the verdict for a member without its files is "${verdict}" if ${name}`, async () => {
    assert.equal(await verdictIn(scene), verdict);
  });
