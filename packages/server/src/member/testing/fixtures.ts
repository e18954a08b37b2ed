// Members for tests: real files in a temporary directory, or an injected disk, and a backend in memory.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Clock,
  type Disk,
  type DiskError,
  type EtcdError,
  FatalError,
  systemClock,
} from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest } from '@quorate/proto';
import { type Backend, type BackendOptions, MemoryBackend } from '@quorate/storage';
import type { ApplyResult, RaftOp, ReadSink, ResultSink } from '../../contracts/member-api.ts';
import type { Member } from '../member.ts';
import { type MemberOverrides, startBareMember } from './bare-member.ts';
import { interferingDisk } from './interfering-disk.ts';

/** A data directory, clock and disk on which a member can be started repeatedly. */
export class TestPlace {
  readonly directory: string;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly fatals: FatalError[] = [];
  backend: MemoryBackend | undefined;

  constructor(options: { clock?: Clock; disk?: Disk; directory?: string } = {}) {
    this.directory = options.directory ?? testDirectory();
    this.clock = options.clock ?? systemClock;
    this.disk = options.disk ?? (this.clock === systemClock ? nodeDisk : interferingDisk({}));
  }

  /** Starts a member; the backend keeps what it had committed. */
  start(overrides: MemberOverrides = {}): Promise<Member> {
    return startBareMember({
      dataDir: this.directory,
      clock: this.clock,
      disk: this.disk,
      openBackend: (_path: string, options: BackendOptions): Backend => {
        // A MemoryBackend that was closed or crashed opens again with what it had committed.
        this.backend = this.backend === undefined ? new MemoryBackend(options) : this.backend.crash(options);
        return this.backend;
      },
      onFatal: (error) => this.fatals.push(error),
      ...overrides,
    });
  }

  /** Simulates a power failure as far as one process can: the member finishes nothing and commits nothing. */
  async crash(member: Member): Promise<void> {
    this.backend = this.backend?.crash();
    member.reportFailure(new FatalError('power failure'));
    // Do not await stop(): it hangs on the crashed backend, which never responds. It releases the WAL before it gets there.
    void member.stop().catch(() => {});
    for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
    // The WAL stays locked until a write on another thread has ended.
    while (this.#isWalLocked()) await sleep(1);
  }

  #isWalLocked(): boolean {
    try {
      this.disk.lockDirectory(join(this.directory, 'member', 'wal')).release();
      return false;
    } catch (error) {
      return (error as DiskError).code === 'ELOCKED';
    }
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Resolves once the member serves requests. */
export function whenReady(member: Member): Promise<void> {
  return new Promise((resolve) => {
    member.onReady(resolve);
  });
}

/** Proposes and waits. @throws EtcdError (rejects) */
export function request<R extends ApplyResult>(member: Member, op: RaftOp): Promise<R> {
  return new Promise((resolve, reject) => {
    const sink: ResultSink = {
      cancelled: false,
      done: (result) => resolve(result as R),
      failed: (error: EtcdError) => reject(error),
    };
    member.propose(op, sink);
  });
}

export function readBarrier(member: Member): Promise<void> {
  return new Promise((resolve, reject) => {
    const sink: ReadSink = { cancelled: false, ready: () => resolve(), failed: reject };
    member.readBarrier(sink);
  });
}

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

export function putOp(key: string, value: string, more: Partial<PutRequest> = {}): RaftOp {
  const put = PutRequest.create({ key: bytes(key), value: bytes(value), ...more });
  return { kind: 'put', request: put, raw: PutRequest.encode(put), requester: undefined };
}

export function deleteOp(key: string, rangeEnd = '', prevKv = false): RaftOp {
  const deletion = DeleteRangeRequest.create({ key: bytes(key), rangeEnd: bytes(rangeEnd), prevKv });
  return { kind: 'deleteRange', request: deletion, raw: undefined, requester: undefined };
}

export function txnOp(txn: Partial<TxnRequest>): RaftOp {
  return { kind: 'txn', request: TxnRequest.create(txn), raw: undefined, requester: undefined };
}

export function rangeOf(key: string, more: Partial<RangeRequest> = {}): RangeRequest {
  return RangeRequest.create({ key: bytes(key), ...more });
}
