// What Maintenance.Snapshot streams.

import { API_LEVEL, EtcdError, GrpcCode } from '@quorate/base';
import { withNamedPaths } from '@quorate/host';
import { type ExtraBucket, lineageMeta, lineageOf } from '@quorate/storage';
import type { MemberApi } from '../../contracts/member-api.ts';
import { confStateMeta, votersOf } from './conf-state.ts';
import { pinWithV2, type V2Capture } from './pin-with-v2.ts';
import { pinWithLog } from './rescued-log.ts';
import { type StoreFile, storeSource } from './store-source.ts';

/** The store as a bbolt file, and the version of its schema (`3.7.0`) for the response. */
export interface MaintenanceSnapshot extends StoreFile {
  readonly version: string;
}

/** What is needed of a member. */
export type SnapshotMember = Pick<MemberApi, 'backend' | 'membership' | 'status' | 'agreement'>;

/**
 * Opens a snapshot of everything applied so far.
 * @param rescuesLog the member has lost its files, so the snapshot also has the rest of its log
 * @throws EtcdError (rejects)
 */
export async function openMaintenanceSnapshot(
  member: SnapshotMember,
  v2?: V2Capture,
  { rescuesLog = false } = {},
): Promise<MaintenanceSnapshot> {
  const source = storeSource(member.backend);
  try {
    let buckets: ExtraBucket[] = [];
    if (v2 === undefined) await source.pin();
    else if (rescuesLog) buckets = await pinWithLog(source, member, v2);
    else buckets = [await pinWithV2(source, v2)].filter((bucket) => bucket !== undefined);
    const confState = confStateMeta(votersOf(member.membership.members()));
    const file = await source.plan(
      [...confState, ...lineageMeta(lineageOf(member.agreement.history()))],
      buckets,
    );
    const version = member.status().storageVersion || API_LEVEL;
    return {
      sizeBytes: file.sizeBytes,
      version,
      read: (maxBytes) => file.read(maxBytes).catch(refuse),
      digest: () => file.digest().catch(refuse),
      close: () => file.close(),
    };
  } catch (error) {
    source.close();
    return refuse(error);
  }
}

function refuse(error: unknown): never {
  if (error instanceof EtcdError) throw error;
  throw new EtcdError(
    GrpcCode.Unknown,
    `etcdserver: snapshot failed: ${withNamedPaths((error as Error).message)}`,
  );
}
