// Maintenance.Snapshot: streams the store as a bbolt file, followed by its SHA-256. The file has every write that was
// acknowledged before the call, unless the metadata `consistency: s` asks for a rescue of whatever this member can give.

import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { SnapshotResponse } from '@quorate/proto';
import type { ServerStream } from '@quorate/wire';
import { confirmCurrent } from '../../../maintenance/corruption/confirm-current.ts';
import {
  type MaintenanceSnapshot,
  openMaintenanceSnapshot,
} from '../../../peer/snapshot-files/maintenance.ts';
import type { LeaderBound } from '../../dispatch/admission.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { v2SnapshotAccess } from '../../dispatch/v2-snapshot-access.ts';
import type { V3Context } from '../context.ts';
import { bytesTag, fieldPrefix } from '../encoding/protobuf-bytes.ts';
import { maxSnapshots, snapshotChunkBytes, snapshotStallMs } from '../limits.ts';
import { failureOf } from '../mvcc-errors.ts';

type SnapshotContext = V3Context<
  | 'backend'
  | 'membership'
  | 'status'
  | 'agreement'
  | 'v2'
  | 'appliedIndex'
  | 'readBarrier'
  | 'alarms'
  | 'memberId'
  | 'fitness'
>;

const blobTag = bytesTag(3);

const stalledDownload = new EtcdError(
  GrpcCode.ResourceExhausted,
  'etcdserver: stalled snapshot download canceled to serve a new request',
);

const needsV2Root = new EtcdError(
  GrpcCode.PermissionDenied,
  'etcdserver: the snapshot would lack the v2 keys and users, because v2 authentication is enabled: save it with Quorate\'s "etcdctl snapshot save --v2-user root"',
);

/** Not UNAVAILABLE, after which Go's etcdctl would retry for ever. */
function refuseStale({ message }: Error): never {
  throw new EtcdError(
    GrpcCode.FailedPrecondition,
    `etcdserver: the snapshot may lack acknowledged writes, because ${message}. Use another member, or rescue this one's data with Quorate's "etcdctl snapshot save --consistency s"`,
  );
}

/** Registers Snapshot. */
export function registerSnapshot(dispatcher: Dispatcher, context: SnapshotContext): void {
  const active = new Set<SnapshotStream>();
  dispatcher.serverStream(methods.Maintenance.Snapshot, (stream, _request, caller) => {
    new SnapshotStream(context, stream, active).start(caller);
  });
}

class SnapshotStream implements LeaderBound {
  readonly #context: SnapshotContext;
  readonly #stream: ServerStream;
  readonly #active: Set<SnapshotStream>;
  #ended = false;
  #drained: (() => void) | undefined;
  /** When backpressure began, or Infinity while the client keeps up. */
  #blockedSinceMs = Number.POSITIVE_INFINITY;

  constructor(context: SnapshotContext, stream: ServerStream, active: Set<SnapshotStream>) {
    this.#active = active;
    this.#context = context;
    this.#stream = stream;
    stream.onDrain = () => {
      this.#drained?.();
      this.#drained = undefined;
    };
    stream.onCancel = () => this.#close();
    context.admission.bindToLeader(stream, this);
  }

  abort(error: EtcdError): void {
    if (this.#ended) return;
    this.#close();
    this.#stream.end(error.code, error.message);
  }

  start(caller: Caller): void {
    void this.#run(caller)
      .catch((thrown: unknown) => {
        this.abort(failureOf(thrown, this.#stream.path, this.#context.options.logger));
      })
      .finally(() => this.#active.delete(this));
  }

  /** Cancels a stalled download, which would otherwise block all other backups. */
  #replaceStalled(): boolean {
    const nowMs = this.#context.options.clock.nowMs();
    for (const other of this.#active) {
      if (nowMs - other.#blockedSinceMs < snapshotStallMs) continue;
      this.#active.delete(other);
      other.abort(stalledDownload);
      return true;
    }
    return false;
  }

  async #run(caller: Caller): Promise<void> {
    const { member, auth, options } = this.#context;
    const isRescue = this.#stream.header('consistency') === 's';
    // This wait takes no place among the downloads, so jobs that keep failing cannot block a rescue.
    if (!isRescue) await confirmCurrent(member).catch(refuseStale);
    if (this.#ended) return;
    if (this.#active.size >= maxSnapshots && !this.#replaceStalled()) throw errors.tooManyRequests;
    this.#active.add(this);
    const mayReadV2 = await v2SnapshotAccess(member.v2, auth.passwords, this.#v2Credentials(), caller);
    const isAllowed = (): boolean => {
      if (mayReadV2()) return true;
      if (isRescue) return false;
      throw needsV2Root;
    };
    const snapshot = await openMaintenanceSnapshot(
      member,
      { member, clock: options.clock, isAllowed },
      { rescuesLog: isRescue && member.fitness.hasLostFiles },
    );
    try {
      await this.#copy(snapshot, caller);
    } finally {
      snapshot.close();
    }
  }

  /** While only v2 auth is enabled, a v2 root's login gets its credentials as the token; see `V2Root`. */
  #v2Credentials(): string | undefined {
    const token = this.#stream.header('token');
    return this.#stream.header('v2-authorization') ?? (token?.startsWith('Basic ') ? token : undefined);
  }

  async #copy(snapshot: MaintenanceSnapshot, caller: Caller): Promise<void> {
    let remaining = snapshot.sizeBytes;
    while (remaining > 0 && !this.#ended) {
      const blob = await snapshot.read(Math.min(snapshotChunkBytes, remaining));
      if (blob.length === 0) throw errors.stopped; // the store was closed under the stream
      // The file can include writes that were made after the download began.
      const denial = this.#context.auth.checkAdmin(caller.identity);
      if (denial !== undefined) throw denial;
      remaining -= blob.length;
      await this.#send(remaining, blob, snapshot.version);
    }
    if (this.#ended) return;
    await this.#send(0, await snapshot.digest(), snapshot.version);
    this.#close();
    this.#stream.end();
  }

  /** A SnapshotResponse around the blob, which is not copied. */
  #send(remainingBytes: number, blob: Uint8Array, version: string): Promise<void> | undefined {
    if (this.#ended) return undefined;
    const head = SnapshotResponse.encode(SnapshotResponse.create({ remainingBytes }));
    const tail = SnapshotResponse.encode(SnapshotResponse.create({ version }));
    if (this.#stream.send([head, fieldPrefix(blobTag, blob.length), blob, tail])) return undefined;
    this.#blockedSinceMs = this.#context.options.clock.nowMs();
    return new Promise((resolve) => {
      this.#drained = () => {
        this.#blockedSinceMs = Number.POSITIVE_INFINITY;
        resolve();
      };
    });
  }

  #close(): void {
    this.#ended = true;
    this.#context.admission.unbindFromLeader(this);
    this.#drained?.();
    this.#drained = undefined;
  }
}
