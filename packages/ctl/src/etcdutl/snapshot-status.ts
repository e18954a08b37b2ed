/** snapshot status: verifies a snapshot and prints its hash, revision, key count and size. */

import { existsSync } from 'node:fs';
import { nodeDisk } from '@quorate/host';
import {
  type EtcdSnapshotStatus,
  etcdSnapshotStatus,
  isStoreFile,
  readEtcdSnapshot,
  StoredKeys,
  storageVersionKey,
} from '@quorate/storage';
import { localAdvice } from '../cli/advice.ts';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import { humanBytes } from '../go/bytes-size.ts';
import { type Column, checkFormat, printRecord } from './print.ts';
import { reportV2 } from './v2-contents.ts';

export function snapshotStatus({ args, flags }: Invocation): void {
  const [path] = args;
  if (path === undefined || args.length > 1) throw badArgs('snapshot status requires exactly one argument');
  checkFormat(flags);
  const { status, version } = readSnapshotStatus(path);
  printRecord(flags, [...statusColumns(status), versionColumn(version), ...reportV2(path, flags)]);
}

/** Verifies a snapshot file and returns its status. Read errors are passed on to the caller. */
export function readSnapshotStatus(path: string): { status: EtcdSnapshotStatus; version: string } {
  // This is etcdctl's message, which scripts may match.
  if (!existsSync(path)) throw new ExitError(ExitCode.Error, `stat ${path}: no such file or directory`);
  if (isStoreFile(path)) {
    throw new ExitError(
      ExitCode.Error,
      `${path} is a store file, not a snapshot; ${localAdvice('etcdutl', ['snapshot', 'restore', '--skip-hash-check', '--', path])} verifies and restores it`,
    );
  }
  const snapshot = readEtcdSnapshot(nodeDisk, path);
  try {
    const live = new StoredKeys();
    const steps = etcdSnapshotStatus(snapshot, (run) => live.add(run));
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    return {
      status: { ...step.value, totalKey: live.countLive() },
      version: snapshot.get('meta', storageVersionKey)?.toString() ?? '',
    };
  } finally {
    snapshot.close();
  }
}

export function versionColumn(version: string): Column {
  return { title: 'storage version', field: 'Version', jsonName: 'version', value: version };
}

/** The columns that every etcd release prints. */
export function statusColumns({ hash, revision, totalKey, totalSize }: EtcdSnapshotStatus): Column[] {
  return [
    { title: 'hash', field: 'Hash', jsonName: 'hash', value: hash, text: hash.toString(16) },
    { title: 'revision', field: 'Revision', jsonName: 'revision', value: revision },
    { title: 'total keys', field: 'Keys', jsonName: 'totalKey', value: totalKey },
    {
      title: 'total size',
      field: 'Size',
      jsonName: 'totalSize',
      value: totalSize,
      text: humanBytes(totalSize),
    },
  ];
}
