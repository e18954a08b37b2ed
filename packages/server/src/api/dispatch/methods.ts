// The policy of every v3 RPC, one row each. A handler can be registered only with its row.

import { hex64, prefixRangeEnd } from '@quorate/base';
import {
  AlarmAction,
  AlarmType,
  DowngradeAction,
  exactWatch,
  type LeaderRequest,
  type RangeRequest,
  type RequestOp,
  services,
  type TxnRequest,
} from '@quorate/proto';
import * as scanned from '../../member/admission/keys-scanned.ts';
import { forecast } from '../../state/apply/txn-forecast.ts';
import { type Barrier, type Columns, type Permission, row } from './method.ts';
import * as subjects from './subjects.ts';
import {
  checkAlarm,
  checkDowngrade,
  checkGrant,
  checkRangeStream,
  checkSpace,
  checkUrls,
} from './validation/arguments.ts';
import {
  checkNewName,
  checkPasswordChange,
  checkPermission,
  checkUserAdd,
  trimLogin,
} from './validation/auth-requests.ts';
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkTxnShape,
  isReadOnlyTxn,
  isSerializableTxn,
  readsRevision,
} from './validation/request-shape.ts';
import { checkOverlaps } from './validation/txn-overlap.ts';
import { checkScans } from './validation/txn-scan.ts';

const { KV, Lease, Cluster, Maintenance, Auth, Lock, Election, Health, Activity } = services;

/** A watch on the empty key starts here. */
const firstKey = Uint8Array.of(0);

const anyUser: Permission<unknown> = (auth, who) => auth.checkUser(who);
const root: Permission<unknown> = (auth, who) => auth.checkAdmin(who);
const leaseWriter: Permission<{ readonly ID: bigint }> = (auth, who, { ID }) =>
  auth.checkLease(who, ID, 'write');

const admin = { permission: root, category: 'admin' } as const;
const localAdmin = { ...admin, barrier: 'never' } as const;
const localReport = { permission: root, category: 'read', barrier: 'never', onLearner: true } as const;
const write = { category: 'write', barrier: 'if-denied' } as const;
const userWrite = { permission: anyUser, category: 'write' } as const;
const userRead = { permission: anyUser, category: 'read' } as const;
const dataRead = { category: 'read', readsData: true, isQueuedRead: true } as const;
const authRead = { category: 'read', barrier: 'always' } as const;
const probe = { permission: 'public', category: 'read', barrier: 'never', isProbe: true } as const;

const rangeRead: Columns<RangeRequest> = {
  ...dataRead,
  permission: (auth, who, request) => auth.checkRead(who, request.key, request.rangeEnd),
  barrier: (request) => (request.serializable ? 'never' : 'always'),
  scans: scanned.byRange,
  subject: subjects.range,
};

/** The writes of a lock or an election are authorized one by one, when they are proposed. */
const electionRead: Omit<Columns<LeaderRequest>, 'trim'> = {
  ...dataRead,
  permission: (auth, who, { name }) => {
    const prefix = Buffer.concat([name, Buffer.from('/')]);
    return auth.checkRead(who, prefix, prefixRangeEnd(prefix));
  },
  subject: subjects.named,
};

function txnBarrier(request: TxnRequest): Barrier {
  if (isReadOnlyTxn(request)) return isSerializableTxn(request) ? 'never' : 'always';
  // The handler checks revisions against the current store before it proposes.
  if (readsRevision(request)) return 'always';
  // In a cluster with older releases of Go etcd, apply does not check the permissions of nested txns, so the check here must be
  // current.
  return request.success.some(isNested) || request.failure.some(isNested) ? 'with-auth' : 'if-denied';
}

function isNested({ requestTxn }: RequestOp): boolean {
  return requestTxn !== undefined;
}

export const methods = {
  KV: {
    Range: row(KV.Range, {
      ...rangeRead,
      validate: checkRange,
      onLearner: (request) => request.serializable,
    }),
    RangeStream: row(KV.RangeStream, { ...rangeRead, validate: checkRangeStream }),
    Put: row(KV.Put, {
      ...write,
      permission: (auth, who, request) => auth.checkPut(who, request),
      validate: checkPut,
      subject: subjects.range,
    }),
    DeleteRange: row(KV.DeleteRange, {
      ...write,
      permission: (auth, who, request) => auth.checkDeleteRange(who, request),
      validate: checkDeleteRange,
      scans: scanned.byDelete,
      subject: subjects.range,
    }),
    Txn: row(KV.Txn, {
      permission: (auth, who, request) => auth.checkTxn(who, request),
      category: (request) => (isReadOnlyTxn(request) ? 'read' : 'write'),
      barrier: txnBarrier,
      validate: (request, { maxTxnOps }) => checkTxnShape(request, maxTxnOps) ?? checkOverlaps(request),
      limit: checkScans,
      scans: (request, store) => scanned.byTxn(request, store, forecast(store)),
      readsData: isReadOnlyTxn,
      isQueuedRead: isReadOnlyTxn,
      subject: subjects.txn,
    }),
    Compact: row(KV.Compact, { ...admin, subject: ({ revision }) => ({ target: { revision } }) }),
  },
  Watch: {
    Watch: row(exactWatch, {
      ...dataRead,
      permission: (auth, who, { createRequest: create }) =>
        create && auth.checkRead(who, create.key.length === 0 ? firstKey : create.key, create.rangeEnd),
      subject: ({ createRequest }) => (createRequest === undefined ? {} : subjects.range(createRequest)),
    }),
  },
  Lease: {
    LeaseGrant: row(Lease.LeaseGrant, { ...userWrite, validate: checkGrant, subject: subjects.lease }),
    LeaseRevoke: row(Lease.LeaseRevoke, { ...write, permission: leaseWriter, subject: subjects.lease }),
    LeaseKeepAlive: row(Lease.LeaseKeepAlive, {
      permission: leaseWriter,
      category: 'read',
      subject: subjects.lease,
    }),
    LeaseTimeToLive: row(Lease.LeaseTimeToLive, {
      ...dataRead,
      permission: (auth, who, { ID, keys }) =>
        keys ? auth.checkLease(who, ID, 'read') : auth.checkUser(who),
      subject: subjects.lease,
    }),
    LeaseLeases: row(Lease.LeaseLeases, {
      ...dataRead,
      permission: (auth, who) => auth.checkLeaseList(who),
      barrier: 'always',
    }),
  },
  Cluster: {
    MemberList: row(Cluster.MemberList, {
      ...userRead,
      barrier: (request) => (request.linearizable ? 'always' : 'never'),
    }),
    MemberAdd: row(Cluster.MemberAdd, {
      ...admin,
      validate: checkUrls,
      subject: ({ peerURLs, isLearner }) => ({ target: { peer_urls: peerURLs.join(), learner: isLearner } }),
    }),
    MemberRemove: row(Cluster.MemberRemove, { ...admin, subject: subjects.member }),
    MemberUpdate: row(Cluster.MemberUpdate, {
      ...admin,
      validate: checkUrls,
      subject: ({ ID, peerURLs }) => ({ target: { member: hex64(ID), peer_urls: peerURLs.join() } }),
    }),
    MemberPromote: row(Cluster.MemberPromote, { ...admin, subject: subjects.member }),
  },
  Maintenance: {
    Alarm: row(Maintenance.Alarm, {
      permission: (auth, who, { action }) =>
        action === AlarmAction.GET ? auth.checkUser(who) : auth.checkAdmin(who),
      category: ({ action }) => (action === AlarmAction.GET ? 'read' : 'admin'),
      validate: checkAlarm,
      subject: ({ action, alarm, memberID }) => ({
        target: {
          action: subjects.enumName(AlarmAction, action),
          alarm: subjects.enumName(AlarmType, alarm),
          member: hex64(memberID),
        },
      }),
    }),
    Status: row(Maintenance.Status, { ...userRead, barrier: 'never', onLearner: true }),
    Defragment: row(Maintenance.Defragment, localAdmin),
    Hash: row(Maintenance.Hash, localAdmin),
    HashKV: row(Maintenance.HashKV, localAdmin),
    Snapshot: row(Maintenance.Snapshot, { ...localAdmin, onLearner: true, readsData: true }),
    MoveLeader: row(Maintenance.MoveLeader, {
      ...admin,
      subject: ({ targetID }) => subjects.member({ ID: targetID }),
    }),
    Downgrade: row(Maintenance.Downgrade, {
      ...admin,
      barrier: 'always',
      validate: checkDowngrade,
      subject: ({ action, version }) => ({
        target: { action: subjects.enumName(DowngradeAction, action), version },
      }),
    }),
  },
  Auth: {
    AuthEnable: row(Auth.AuthEnable, admin),
    AuthDisable: row(Auth.AuthDisable, admin),
    AuthStatus: row(Auth.AuthStatus, { ...authRead, permission: 'public' }),
    Authenticate: row(Auth.Authenticate, {
      permission: 'public',
      category: 'admin',
      barrier: 'never',
      // A learner's clients must be able to log in, because the calls that it serves need a token.
      onLearner: true,
      trim: trimLogin,
      subject: subjects.user,
    }),
    UserAdd: row(Auth.UserAdd, { ...admin, validate: checkUserAdd, subject: subjects.user }),
    UserDelete: row(Auth.UserDelete, { ...admin, subject: subjects.user }),
    UserChangePassword: row(Auth.UserChangePassword, {
      ...admin,
      validate: checkPasswordChange,
      subject: subjects.user,
    }),
    UserGet: row(Auth.UserGet, {
      ...authRead,
      permission: (auth, who, { name }) => auth.checkUserGet(who, name),
      subject: subjects.user,
    }),
    UserList: row(Auth.UserList, { ...authRead, permission: root }),
    UserGrantRole: row(Auth.UserGrantRole, {
      ...admin,
      subject: ({ user, role }) => ({ target: { user, role } }),
    }),
    UserRevokeRole: row(Auth.UserRevokeRole, {
      ...admin,
      subject: ({ name, role }) => ({ target: { user: name, role } }),
    }),
    RoleAdd: row(Auth.RoleAdd, {
      ...admin,
      validate: checkNewName,
      subject: ({ name }) => ({ target: { role: name } }),
    }),
    RoleDelete: row(Auth.RoleDelete, { ...admin, subject: subjects.role }),
    RoleGet: row(Auth.RoleGet, {
      ...authRead,
      permission: (auth, who, { role }) => auth.checkRoleGet(who, role),
      subject: subjects.role,
    }),
    RoleList: row(Auth.RoleList, { ...authRead, permission: root }),
    RoleGrantPermission: row(Auth.RoleGrantPermission, {
      ...admin,
      validate: checkPermission,
      subject: subjects.grant,
    }),
    RoleRevokePermission: row(Auth.RoleRevokePermission, {
      ...admin,
      subject: (request) => ({ ...subjects.range(request), ...subjects.role(request) }),
    }),
  },
  Lock: {
    Lock: row(Lock.Lock, { ...electionRead, category: 'write', mayWait: true }),
    Unlock: row(Lock.Unlock, { ...userWrite, subject: subjects.range }),
  },
  Election: {
    Campaign: row(Election.Campaign, { ...electionRead, category: 'write', mayWait: true }),
    Proclaim: row(Election.Proclaim, { ...userWrite, subject: subjects.leaderKey }),
    Resign: row(Election.Resign, { ...userWrite, subject: subjects.leaderKey }),
    Leader: row(Election.Leader, electionRead),
    Observe: row(Election.Observe, { ...electionRead, isOpenEnded: true, mayWait: true }),
  },
  Activity: {
    Top: row(Activity.Top, localReport),
    Space: row(Activity.Space, { ...localReport, validate: checkSpace, readsData: true }),
  },
  Health: {
    Check: row(Health.Check, probe),
    Watch: row(Health.Watch, probe),
  },
} as const;
