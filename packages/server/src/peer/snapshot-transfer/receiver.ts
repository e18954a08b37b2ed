// Receives a snapshot from the leader and streams its store to disk. Raft gets the MsgSnap only after the store is
// complete, durable and verified.
import { join } from 'node:path';
import { renameDurablyAsync, rm } from '@quorate/host';
import { type Message, MessageType } from '@quorate/raft';
import { snapDatabaseName } from '@quorate/storage';
import type { HttpRequest } from '@quorate/wire';
import type { Logger } from '../../contracts/logger.ts';
import { headerText } from '../http/headers.ts';
import {
  Arrival,
  PAGES_FORM,
  receiveSnapshot,
  type SinkEvents,
  type StoreSink,
  storeSnapshot,
} from './body.ts';
import type { SnapshotReceiveCounters } from './receive-counters.ts';

export interface SnapshotReceiverOptions {
  /** `member/snap`. */
  readonly directory: string;
  readonly logger: Logger;
  readonly counters: SnapshotReceiveCounters;
  /** Whether a store may be staged. One whose MsgSnap Raft has accepted must not be replaced. */
  readonly isOpen: () => boolean;
  /** Verifies a bbolt file and builds a store from it next to the live one. Rejects if the file is invalid. */
  readonly stage: (path: string, message: Message) => Promise<void>;
  /** Builds a store next to the live one as its pages arrive. `place` is called once it is accepted. */
  readonly openPages: (events: SinkEvents) => StoreSink<StagedPages>;
  /** Removes the staged store. */
  readonly unstage: () => Promise<void>;
}

/** A complete and durable store built from pages. `place` stages it, and `drop` removes it. */
export interface StagedPages {
  place(): Promise<void>;
  drop(): Promise<void>;
}

export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  /** The snapshot that is being received. */
  #arrival: Arrival | undefined;
  #files = 0;
  /** The removal of a rejected store, which must end before the next one takes its name. */
  #unstaging: Promise<void> | undefined;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
  }

  /** Resolves with the MsgSnap once its store is staged. Rejects if staging fails or another transfer supersedes it. */
  async receive(request: HttpRequest): Promise<Message> {
    // Never abort a transfer whose body is complete. On a slow disk, a sender that keeps restarting would otherwise never finish.
    if (this.#arrival?.isWhole === true) throw new Error('another snapshot is being received');
    this.#checkMayStage();
    // Abort the previous transfer. A leader sends one snapshot at a time, so that one was abandoned or came from a former
    // leader. Its sender may be partitioned, and would block this transfer until its connection timed out.
    this.#arrival?.giveUp('superseded by another snapshot');
    const arrival = new Arrival();
    this.#arrival = arrival;
    const sender = this.#options.counters.sender(senderLabel(request));
    const started = performance.now();
    sender.receiving++;
    try {
      const isPages = headerText(request.headers, 'content-type') === PAGES_FORM;
      const message = await (isPages
        ? this.#receivePages(request, arrival)
        : this.#receiveFile(request, arrival));
      sender.received++;
      sender.durations.observeMs(performance.now() - started);
      return message;
    } catch (error) {
      sender.failed++;
      throw error;
    } finally {
      sender.receiving--;
      if (this.#arrival === arrival) this.#arrival = undefined;
    }
  }

  /**
   * Must be called in the turn in which the message is passed to Raft or rejected. Removes the staged store if Raft did
   * not accept it, so that a member that caught up in another way does not keep a second store.
   */
  async settle(message: Message): Promise<void> {
    const { directory, isOpen, unstage, logger } = this.#options;
    if (!isOpen()) return;
    this.#unstaging = unstage()
      .then(() => rm(join(directory, snapDatabaseName(indexOf(message))), { force: true }))
      .catch((error) =>
        logger.warn('cannot remove a snapshot that was not needed', { error: String(error) }),
      );
    await this.#unstaging;
  }

  async #receiveFile(request: HttpRequest, arrival: Arrival): Promise<Message> {
    const { directory, logger, stage, counters } = this.#options;
    const temporary = join(directory, `tmp.${process.pid}.${this.#files++}.snap.db`);
    const started = performance.now();
    try {
      const { message, bytes, stored } = await storeSnapshot(request, temporary, arrival);
      const index = indexOf(message);
      await this.#unstaging;
      this.#checkMayStage();
      counters.fileSyncs.observeMs(stored.syncMs);
      const path = join(directory, snapDatabaseName(index));
      await renameDurablyAsync(temporary, path);
      counters.fileSaves.observeMs(performance.now() - started);
      logReceived(logger, message, bytes, started);
      counters.staging++;
      try {
        await stage(path, message);
      } catch (error) {
        await rm(path, { force: true });
        throw error;
      } finally {
        counters.staging--;
      }
      return message;
    } finally {
      await rm(temporary, { force: true });
    }
  }

  /** The store is built during the transfer, so it is ready when the body ends. */
  async #receivePages(request: HttpRequest, arrival: Arrival): Promise<Message> {
    const { logger, counters, openPages } = this.#options;
    const started = performance.now();
    const { message, bytes, stored } = await receiveSnapshot(request, openPages, arrival);
    try {
      indexOf(message);
      await this.#unstaging;
      this.#checkMayStage();
    } catch (error) {
      await stored.drop();
      throw error;
    }
    await stored.place();
    counters.fileSaves.observeMs(performance.now() - started);
    logReceived(logger, message, bytes, started);
    return message;
  }

  /** Checked before the transfer and again before staging, because Raft may accept another snapshot in between. */
  #checkMayStage(): void {
    if (!this.#options.isOpen()) throw new Error('another snapshot is being installed, or the disk is full');
  }
}

function logReceived(logger: Logger, message: Message, bytes: number, startedMs: number): void {
  logger.info('received and saved database snapshot', {
    'remote-snapshot-sender-id': message.from.toString(16),
    'incoming-snapshot-index': message.snapshot?.metadata?.index,
    'incoming-snapshot-size-bytes': bytes,
    'download-took': `${(performance.now() - startedMs).toFixed(0)}ms`,
  });
}

/** The snapshot index of a message. @throws Error if it is not a MsgSnap */
function indexOf(message: Message): number {
  const index = message.snapshot?.metadata?.index ?? 0;
  if (message.type !== MessageType.MsgSnap || index === 0) throw new Error('wrong raft message type');
  return index;
}

/** The sender's ID as a metric label, or `unknown`. */
function senderLabel(request: HttpRequest): string {
  const value = headerText(request.headers, 'x-server-from');
  return /^[0-9a-f]{1,16}$/.test(value) ? value : 'unknown';
}
