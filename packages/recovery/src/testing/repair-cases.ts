// Test cases: damaged members, each with the report and the data that a repair must produce.
import {
  AlarmAction,
  AlarmRequest,
  AlarmType,
  AuthUserAddRequest,
  ConfChangeType,
  type Entry,
  RequestOp,
  TxnRequest,
} from '@quorate/proto';
import { ArchiveError } from '@quorate/server/internal';
import type { SpanPlan } from './fake-archive.ts';
import {
  change,
  grant,
  HISTORY,
  logOf,
  type MemberFiles,
  memberOf,
  put,
  putV2,
  remove,
} from './member-files.ts';

const alarm = (type: AlarmType) => ({
  alarm: AlarmRequest.create({ action: AlarmAction.ACTIVATE, alarm: type, memberID: 1n }),
});
const user = (name: string) => ({
  authUserAdd: AuthUserAddRequest.create({ name, hashedPassword: 'aGFzaA==' }),
});
const revoke = (ID: bigint) => ({ leaseRevoke: { ID } });
const LEASE = Buffer.from('my lease').readBigInt64BE();

/** The keys `a` to `e` are at the indexes 2, 4, 6, 8 and 9, and at the revisions 2 to 6. */
const WRITES = [
  put('a'),
  putV2('x'),
  put('b'),
  grant(LEASE),
  put('c', undefined, LEASE),
  putV2('y'),
  put('d'),
  put('e'),
];
export const LOG = logOf(...WRITES);
const USERS = [user('root'), user('alice'), { authUserGrantRole: { user: 'root', role: 'root' } }];
const SECURED = { log: logOf(...WRITES, ...USERS, { authEnable: {} }), purgedTo: 13 };
export const CLUSTER = logOf(
  ...WRITES,
  ...[2, 3].map((id) => change(ConfChangeType.ConfChangeAddNode, memberOf(id))),
  change(ConfChangeType.ConfChangeAddLearnerNode, memberOf(4, true)),
);
const FORK = logOf(put('a', 'forked'), ...WRITES.slice(1));
const OTHER_HISTORY = { ...HISTORY, id: '2'.repeat(16) };
export const LOST_B = { purgedTo: 9, inStore: ['value of b'] };
const failure = (index: number) => ({ index, error: new ArchiveError('MISSING', 'missing') });

interface Case extends Partial<MemberFiles> {
  readonly backup?: Entry[];
  readonly lineage?: string[];
  readonly archive?: Partial<SpanPlan>;
  readonly peer?: Partial<MemberFiles>;
  readonly says?: RegExp;
  /** One for each doubt, in order. */
  readonly doubts?: RegExp[];
  /** The expected keys, revision and auth state after the repair. Omitted if they are the same as before the damage. */
  readonly leaves?: string;
  readonly refusal?: RegExp;
}

const B_IN_DOUBT = [/in doubt: 3\. /, /these keys: "b"/];
export const CASES: Record<string, Case> = {
  'a missing store': {
    stored: [],
    snapshotAt: 5,
    says: /^The store is damaged: it is missing.\nRebuilt from the start of the log, and the WAL up to index 9.\nThe result is complete/,
  },
  'CORRUPT alarms': {
    log: logOf(...WRITES, alarm(AlarmType.CORRUPT), alarm(AlarmType.NOSPACE)),
    stored: [],
    leaves: 'abcde xy 6 alarm 1',
  },
  'a record that the WAL has': {
    purgedTo: 3,
    inStore: ['value of d'],
    says: /readable pages at index 9, and/,
  },
  'the same, across leases, a transaction, repeated values and an alarm': {
    log: logOf(
      grant(1n),
      put('a', 'a', 1n),
      { txn: TxnRequest.create({ success: [RequestOp.create({ requestPut: put('b').put })] }) },
      put('c'),
      put('d'),
      revoke(1n),
      grant(1n),
      put('x', 'no lease yet', 2n),
      grant(2n),
      put('c'),
      remove('b'),
      alarm(AlarmType.NOSPACE),
    ),
    purgedTo: 3,
    inStore: ['value of d'],
  },
  'the same, across the end of an older lease': {
    log: logOf(grant(1n), put('a', 'a', 1n), put('b'), put('d'), put('c', 'c', 1n), revoke(1n)),
    purgedTo: 3,
    inStore: ['value of d'],
  },
  'the same, if a lost user could change the replay': {
    log: logOf(...USERS, ...WRITES),
    purgedTo: 6,
    inStore: ['value of d', 'alice'],
    doubts: [/in doubt: 5\. /, /"d"/, /Users may be missing/],
    leaves: 'abce xy 106',
  },
  'the same, across a change of users': {
    log: logOf(...WRITES, user('bob')),
    purgedTo: 3,
    inStore: ['value of d'],
    doubts: [/in doubt: 5\. /, /"d"/],
    leaves: 'abce xy 106',
  },
  'the same, if the WAL leads elsewhere': {
    stored: logOf(...WRITES.slice(0, -1), put('f')),
    purgedTo: 3,
    inStore: ['value of d'],
    doubts: [/in doubt: 5\. /, /"d"/],
    leaves: 'abcf xy 106',
  },
  'a record that nothing has': { ...LOST_B, doubts: B_IN_DOUBT, leaves: 'acde xy 106' },
  'the same, with entries to replay': {
    ...LOST_B,
    purgedTo: 8,
    stored: LOG.slice(0, 8),
    doubts: [...B_IN_DOUBT, /6 and later.* other branch/],
    leaves: 'acde xy 106',
  },
  'a record that a backup has': { ...LOST_B, backup: LOG.slice(0, 4), says: /pages at index 9, the backup/ },
  'the same, without a history': {
    ...LOST_B,
    backup: LOG.slice(0, 4),
    lineage: [],
    doubts: [/no history ID/],
    leaves: 'abcde xy 106',
  },
  'a record that the archive has': {
    ...LOST_B,
    archive: { log: LOG.slice(0, 4) },
    says: /pages at index 9, the archive/,
  },
  'the same, if it cannot be read': {
    ...LOST_B,
    archive: { log: LOG.slice(0, 4), failure: failure(3) },
    says: /archive was not used: missing/,
    doubts: B_IN_DOUBT,
    leaves: 'acde xy 106',
  },
  'the same, if its download fails for a local reason': {
    ...LOST_B,
    archive: { log: LOG.slice(0, 4), failure: { index: 3, error: new Error('no space left') } },
    refusal: /no space left/,
  },
  'a store that a backup replaces': {
    stored: [],
    purgedTo: 4,
    backup: LOG.slice(0, 8),
    says: /from the backup at index 8/,
  },
  'the same, with a gap': {
    stored: [],
    purgedTo: 7,
    backup: LOG.slice(0, 4),
    doubts: [/4 and later. The WAL lacks entries 5 to 7/, /as in the backup.*"a", "b"\.$/],
    leaves: 'abde xy 105',
  },
  'a store that the archive replaces': {
    stored: [],
    purgedTo: 4,
    archive: { failure: failure(5) },
    says: /from span 1 of the archive/,
  },
  'the same, under an adopted ID': {
    stored: [],
    purgedTo: 4,
    history: { ...OTHER_HISTORY, kind: 'adopted' },
    archive: {},
    doubts: [/no history ID/],
    leaves: 'abcde xy 109',
  },
  'an archive of another history': {
    ...LOST_B,
    history: OTHER_HISTORY,
    archive: {},
    refusal: /^the archive is from another/,
  },
  'an archive of a fork': { ...LOST_B, archive: { log: FORK }, refusal: /^the archive is from another/ },
  'the store and the start of the log': {
    stored: [],
    purgedTo: 7,
    history: { ...HISTORY, ancestors: [OTHER_HISTORY.id] },
    doubts: [/lacks entries 1 to 7/, /ALL KEYS/, /AUTHENTICATION WILL BE DISABLED/],
    leaves: 'de xy 209',
  },
  'an entry before the snapshot': { snapshotAt: 7, inWal: ['v2-x'], says: /^The log is damaged/ },
  'an entry after the snapshot': {
    inWal: ['v2-x'],
    doubts: [/v2 writes in entries 3/],
    leaves: 'abcde y 106',
  },
  'the same, with a backup': {
    inWal: ['v2-x', 'value of d'],
    backup: LOG.slice(0, 6),
    doubts: [/v2 writes in entries 8/, /end of the WAL/],
    leaves: 'abcde xy 106',
  },
  'the end of the log': {
    log: LOG.slice(0, 8),
    stored: LOG,
    inStore: ['"m1"'],
    doubts: [/lacks entries 9/, /v2 writes in entries 9/, /end of the WAL is lost/],
    leaves: 'abcd xy 106',
  },
  'the WAL of a fork': {
    stored: FORK,
    inStore: ['"m1"'],
    doubts: [/another store: .* differ in revision 2/],
    leaves: 'abcde xy 106',
  },
  'a WAL with fewer writes': {
    log: logOf(...WRITES.slice(0, -1), grant(5n)),
    stored: LOG,
    inStore: ['"m1"'],
    doubts: [/ends at revision 5, but the store has 6/, /in doubt: 6 and later/],
    leaves: 'abcd xy 106',
  },
  'the applied index': {
    purgedTo: 7,
    inStore: ['consistent_index'],
    doubts: [/does not say which entries/, /7 and later. They are missing/],
    leaves: 'abcde xy 106',
  },
  'a lease': {
    purgedTo: 9,
    inStore: ['my lease'],
    doubts: [/Leases may be missing/, /lost their lease: "c"/],
    leaves: 'abcde xy 106',
  },
  'a user': {
    ...SECURED,
    inStore: ['alice'],
    doubts: [/Users may be missing/, /will be enabled/],
    leaves: 'abcde xy 106 secured',
  },
  'a user, without auth': {
    log: SECURED.log.slice(0, -1),
    purgedTo: 12,
    inStore: ['alice'],
    doubts: [/Users may be missing/],
    leaves: 'abcde xy 106',
  },
  'a user that a backup has': {
    log: logOf(...USERS, ...WRITES),
    purgedTo: 12,
    inStore: ['alice'],
    backup: logOf(...USERS),
  },
  'the root user': {
    ...SECURED,
    inStore: ['root'],
    doubts: [/Users may be missing/, /no root user/],
    leaves: 'abcde xy 106',
  },
  'the auth setting': {
    ...SECURED,
    inStore: ['authEnabled'],
    doubts: [/is unreadable/, /will be enabled/],
    leaves: 'abcde xy 106 secured',
  },
  'a record that a peer has': {
    ...LOST_B,
    log: CLUSTER,
    peer: { inStore: ['value of d'] },
    says: /the store of .*others 2,3,4; unseen 3$/s,
    leaves: 'abcde xy 106',
  },
  'a store that a peer replaces': {
    stored: [],
    purgedTo: 9,
    log: CLUSTER,
    peer: { inWal: ['v2-x'] },
    says: /from the store of .*unseen 2,3$/s,
    leaves: 'abcde xy 106',
  },
  'a peer of another history': {
    ...LOST_B,
    peer: { history: OTHER_HISTORY },
    says: /no history ID in common/,
    doubts: B_IN_DOUBT,
    leaves: 'acde xy 106',
  },
  'a peer of a fork': {
    ...LOST_B,
    peer: { log: FORK },
    says: /differs in revision 2/,
    doubts: B_IN_DOUBT,
    leaves: 'acde xy 106',
  },
  'a peer without a store': {
    ...LOST_B,
    peer: { stored: [] },
    says: /cannot be verified/,
    doubts: B_IN_DOUBT,
    leaves: 'acde xy 106',
  },
  'a member that only the store knows': {
    log: LOG,
    stored: CLUSTER,
    says: /others 2,3,4/,
    doubts: [/v2 writes in entries 10 to 12/, /end of the WAL/],
    leaves: 'abcde xy 106',
  },
  'a member that only a peer knows': {
    stored: [],
    purgedTo: 9,
    peer: { log: CLUSTER },
    says: /others 2,3,4/,
    doubts: [/v2 writes in entries 10 to 12/, /end of the WAL/],
    leaves: 'abcde xy 106',
  },
  'every record of the member': {
    stored: [],
    memberId: 5n,
    refusal: /^too little is left .* member 5\. Pass --backup/,
  },
};
