// The errors with which a member exits when a restore, a recovery or a wiped disk has left it with the wrong history.
import { FatalError, hex64, joinPath } from '@quorate/base';
import { replacementAdvice, shellWord } from './replacement.ts';

export type WrongHistoryReason =
  | 'superseded'
  | 'refounded'
  | 'outvoted'
  | 'lost-data'
  | 'duplicate'
  /** It has committed entries that a majority of its own history lacks. */
  | 'forked'
  /** The first start after a recovery or a restore was refused. */
  | 'refused'
  /** Another surviving member was recovered separately, and it has all of this member's writes. */
  | 'sibling';

/** The reasons that only an operator can clear. */
export const REMEMBERED: readonly WrongHistoryReason[] = [
  'superseded',
  'refounded',
  'forked',
  'refused',
  'sibling',
];

export class WrongHistoryError extends FatalError {
  readonly reason: WrongHistoryReason;

  constructor(reason: WrongHistoryReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/**
 * The flag for a recovery that replaces a restored or recovered cluster. Each of those may have raised the revision by a billion,
 * so the default would repeat its revisions. @param replaced how many restores and recoveries this member has missed
 */
export const bumpFlag = (replaced = 1): string => `--bump-revision ${replaced + 1}000000000`;

const REJOIN =
  'To rejoin, move its data directory aside, with any separate WAL, run "etcdctl member remove" if the cluster still lists it, and start it with --join';

/** @param warning sentences about the writes that only this member has, each followed by a space */
export function superseded(peer: bigint, warning = ''): WrongHistoryError {
  return new WrongHistoryError(
    'superseded',
    `the cluster was restored or recovered without this member: member ${hex64(peer)} has a newer history. This member's data is unchanged. ${warning}${REJOIN}`,
  );
}

export function refounded(peer: bigint): WrongHistoryError {
  return new WrongHistoryError(
    'refounded',
    `this member started empty and founded its cluster again, but the cluster still exists: member ${hex64(peer)} has its earlier history. Writes that this member accepted since are only in its own data directory. ${REJOIN}`,
  );
}

export function replacedByUnrelated(peer: bigint): WrongHistoryError {
  return new WrongHistoryError(
    'superseded',
    `the cluster was founded again or restored without this member: member ${hex64(peer)} has another history, which began later. This member's data is unchanged. ${REJOIN}`,
  );
}

export function outvoted(peers: readonly bigint[]): WrongHistoryError {
  return new WrongHistoryError(
    'outvoted',
    `a majority of the members (${peers.map(hex64).join(', ')}) has another history: they or this member were restored, wiped or rolled back. This member's data is unchanged. ${REJOIN}. To keep this member's data instead, stop the others and run "etcdutl recover ${bumpFlag()}" on it`,
  );
}

/**
 * How to see and save the writes that only this data directory has. The copy serves on loopback ports that no peer dials. It gets
 * an empty environment, because ETCD_WAL_DIR or ETCD_ARCHIVE_URL in the operator's shell would make it write to the originals.
 */
export function rescueAdvice({
  dataDir,
  walDir,
}: {
  readonly dataDir: string;
  readonly walDir: string;
}): string {
  const copy = `${dataDir.replace(/\/+$/, '')}.rescue`;
  const walIn = (directory: string): string => joinPath(joinPath(directory, 'member'), 'wal');
  const isApart = walDir !== walIn(dataDir);
  const [dir, wal, client] = [shellWord(dataDir), shellWord(walDir), 'http://127.0.0.1:23790'];
  const copyWal = isApart ? ` && cp -aT ${wal} ${shellWord(walIn(copy))}` : '';
  return (
    `To compare, run "etcdutl dump-logs --start-index=1 ${isApart ? `--wal-dir=${wal} ` : ''}${dir}", and the same on one of the others. ` +
    `To read and save its writes, run "mkdir ${shellWord(copy)} && cp -aT ${dir} ${shellWord(copy)}${copyWal}", ` +
    `start "env -i PATH=$PATH etcd --force-new-cluster --data-dir=${shellWord(copy)} --listen-client-urls=${client} --advertise-client-urls=${client} --listen-peer-urls=http://127.0.0.1:0", ` +
    `and run "ETCDCTL_ENDPOINTS=${client} etcdctl get --prefix ''". ` +
    "With authentication, add --user, or to log in with a certificate, give the copy https client URLs and this member's --cert-file, --key-file, --trusted-ca-file and --client-cert-auth."
  );
}

export function forked(peers: readonly bigint[], rescue: string): WrongHistoryError {
  return new WrongHistoryError(
    'forked',
    `a quorum of the members (${peers.map(hex64).join(', ')}) has another history: their disks were reverted, and this member may have the only copy of acknowledged writes. ` +
      `This member's data is unchanged. ${rescue} ` +
      `To keep this member's data instead of theirs, stop the others and run "etcdutl recover" on it. ${REJOIN}`,
  );
}

export function describeLostData(id: bigint): string {
  return `member ${hex64(id)} has already been bootstrapped, but its data is gone`;
}

export function lostData(id: bigint): WrongHistoryError {
  return new WrongHistoryError('lost-data', `${describeLostData(id)}. ${replacementAdvice(id)}`);
}

export function duplicate(id: bigint): WrongHistoryError {
  return new WrongHistoryError(
    'duplicate',
    `member ${hex64(id)} is already running at its peer URL, so this data directory is a copy. To add a member, start it empty with --join`,
  );
}

export function setUrlBack(id: bigint): string {
  return `run "etcdctl member update ${hex64(id)} --peer-urls=URL" with the URL of the original`;
}

export function copiedOrRecovered(id: bigint, urls: readonly string[]): WrongHistoryError {
  return new WrongHistoryError(
    'duplicate',
    `member ${hex64(id)} at ${urls} has another history, which was recovered from data in which it had another peer URL. This member's data is unchanged. ` +
      `If that process runs on a copy, stop it or start the original, restart this member, and ${setUrlBack(id)}. ` +
      `Otherwise the cluster was recovered without this member. ${REJOIN}`,
  );
}
