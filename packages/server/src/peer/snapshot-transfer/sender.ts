// Sends a snapshot to a lagging follower: the v2 store inside the MsgSnap, then the key-value store as a bbolt file, or
// as pages if the follower accepts them. Both are the current state, not the older snapshot that Raft chose.
import type { ClientRequest } from 'node:http';
import { backoffMs, type Clock, hex64, isError, systemClock, type Timer } from '@quorate/base';
import { deliveredBytes, writeProgress } from '@quorate/host';
import type { Message, Snapshot } from '@quorate/raft';
import type { Logger } from '../../contracts/logger.ts';
import type { PeerReceiver } from '../../contracts/transport.ts';
import { hasNoV2, hasV2Data } from '../../member/features/v2-support.ts';
import type { PeerHttpClient } from '../http/client.ts';
import { type Headers, headerText, type Identity, requestHeaders } from '../http/headers.ts';
import { SNAPSHOT_PATH } from '../http/paths.ts';
import {
  DIAL_TIMEOUT_MS,
  MAX_SNAPSHOTS_SENDING,
  SNAPSHOT_ANSWER_TIMEOUT_MS,
  SNAPSHOT_CHUNK_BYTES,
  SNAPSHOT_KEEP_ALIVE_MS,
  SNAPSHOT_PROMPT_RETRIES,
  SNAPSHOT_RETRY_MAX_MS,
  SNAPSHOT_RETRY_MIN_MS,
  SNAPSHOT_STALL_MS,
  SNAPSHOT_STORED_PER_MS,
} from '../limits.ts';
import type { Peer } from '../peer.ts';
import { postFailure } from '../raft/pipeline.ts';
import { BBOLT_FORM, PAGES_FORM, type Readable, snapshotBody } from './body.ts';

/** The store in one of the formats of body.ts. */
export interface StoreFile extends Readable {
  readonly sizeBytes: number;
  close(): void;
}

/** Everything a member has applied. */
export interface WholeState {
  /** The v2 store and the membership as of an index. */
  readonly snapshot: Snapshot;
  /** The key-value store as of that index or later. */
  readonly store: StoreFile;
  /** Whether `store` is pages, or a bbolt file. */
  readonly isPages: boolean;
}

export interface SnapshotSenderOptions {
  readonly identity: Identity;
  readonly client: PeerHttpClient;
  readonly receiver: PeerReceiver;
  readonly clock: Clock;
  readonly logger: Logger;
  /** `takesPages` resolves to whether the receiver accepts pages. It never rejects. */
  readonly openState: (takesPages: Promise<boolean>) => Promise<WholeState>;
}

export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  readonly #sending = new Map<bigint, ClientRequest | undefined>();
  /** Peers whose last page transfer failed. The retry builds a bbolt file, which verifies every record and finds local damage. */
  readonly #fallsBack = new WeakSet<Peer>();
  /** Failed transfers since the last successful one. */
  readonly #failures = new WeakMap<Peer, number>();
  #stopped = false;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  /** Sends the current state in place of the snapshot in `message`, and reports the outcome to Raft. */
  send(peer: Peer, message: Message): void {
    const { receiver, logger } = this.#options;
    if (this.#stopped || this.#sending.has(peer.id) || this.#sending.size >= MAX_SNAPSHOTS_SENDING) {
      receiver.reportSnapshot(peer.id, false);
      return;
    }
    this.#sending.set(peer.id, undefined);
    const { counters } = peer;
    const startedMs = this.#options.clock.nowMs();
    counters.snapshotsSending++;
    this.#send(peer, message).then(
      () => {
        this.#sending.delete(peer.id);
        counters.snapshotsSending--;
        counters.snapshotsSent++;
        counters.snapshotSends.observeMs(this.#options.clock.nowMs() - startedMs);
        this.#failures.delete(peer);
        peer.status.activate();
        receiver.reportSnapshot(peer.id, true);
      },
      (error: unknown) => {
        this.#sending.delete(peer.id);
        counters.snapshotsSending--;
        counters.snapshotSendFailures++;
        if (this.#stopped) return;
        const reason = isError(error) ? error.message : String(error);
        logger.warn('failed to send database snapshot', { 'remote-peer-id': hex64(peer.id), error: reason });
        receiver.reportUnreachable(peer.id);
        this.#reportFailure(peer);
      },
    );
  }

  stop(): void {
    this.#stopped = true;
    for (const call of this.#sending.values()) call?.destroy();
  }

  /** Raft retries as soon as a failure is reported, so a persistent one, such as a full disk, is reported with backoff. */
  #reportFailure(peer: Peer): void {
    const { clock, receiver } = this.#options;
    const retries = this.#failures.get(peer) ?? 0;
    this.#failures.set(peer, retries + 1);
    if (retries < SNAPSHOT_PROMPT_RETRIES) {
      receiver.reportSnapshot(peer.id, false);
      return;
    }
    const delayMs = backoffMs(
      SNAPSHOT_RETRY_MIN_MS,
      SNAPSHOT_RETRY_MAX_MS,
      retries - SNAPSHOT_PROMPT_RETRIES,
    );
    clock.setTimer(delayMs, () => {
      if (!this.#stopped) receiver.reportSnapshot(peer.id, false);
    });
  }

  #checkCanStore(peer: Peer): void {
    const { software } = peer.status;
    if (software !== undefined && hasNoV2(software) && hasV2Data(this.#options.receiver.appliedState().v2)) {
      throw new Error(
        `Go etcd ${software.version} cannot store v2 data; delete all v2 keys, users and roles, or remove that member`,
      );
    }
  }

  async #send(peer: Peer, message: Message): Promise<void> {
    const { logger, clock, openState } = this.#options;
    this.#checkCanStore(peer);
    const startedMs = clock.nowMs();
    const { snapshot, store, isPages } = await openState(this.#acceptsPages(peer));
    try {
      // Do not send after a stop: a late transfer would make the follower abort the one from the next leader.
      if (this.#stopped) throw new Error('the member has stopped');
      // A v2 write may have been applied while the state was opened.
      this.#checkCanStore(peer);
      const fields = {
        'snapshot-index': snapshot.metadata.index,
        'remote-peer-id': hex64(peer.id),
        bytes: store.sizeBytes,
      };
      logger.info('sending database snapshot', fields);
      await this.#post(peer, { ...message, snapshot }, store, isPages ? PAGES_FORM : BBOLT_FORM);
      logger.info('sent database snapshot', {
        ...fields,
        took: `${(clock.nowMs() - startedMs).toFixed(0)}ms`,
      });
    } catch (error) {
      if (isPages) this.#fallsBack.add(peer);
      throw error;
    } finally {
      store.close();
    }
  }

  /** Go etcd responds with 405. It must never be sent pages: it would replace its store with a file it cannot read. */
  async #acceptsPages(peer: Peer): Promise<boolean> {
    if (this.#fallsBack.delete(peer)) return false;
    const { client, identity } = this.#options;
    const headers = requestHeaders(identity);
    const url = peer.picker.pick();
    try {
      const response = await client.fetch({
        method: 'OPTIONS',
        url,
        path: SNAPSHOT_PATH,
        headers,
        timeoutMs: DIAL_TIMEOUT_MS,
      });
      return response.status === 200 && acceptedFormats(response.headers).includes(PAGES_FORM);
    } catch {
      // The POST that follows reports an unreachable peer.
      return false;
    }
  }

  async #post(peer: Peer, message: Message, store: StoreFile, format: string): Promise<void> {
    const { client, identity } = this.#options;
    const url = peer.picker.pick();
    let resolve: () => void = () => {};
    let reject: (error: Error) => void = () => {};
    const outcome = new Promise<void>((resolved, rejected) => {
      resolve = resolved;
      reject = rejected;
    });
    const call = client.open(
      {
        method: 'POST',
        url,
        path: SNAPSHOT_PATH,
        headers: {
          ...requestHeaders(identity),
          'Content-Type': format,
          'Transfer-Encoding': 'chunked',
        },
      },
      {
        answered: (response) => {
          const chunks: Buffer[] = [];
          response.on('data', (chunk: Buffer) => chunks.push(chunk));
          response.on('error', reject);
          response.on('end', () => {
            const body = Buffer.concat(chunks);
            const failure = postFailure({
              status: response.statusCode ?? 0,
              headers: response.headers,
              body,
            });
            if (failure === undefined) resolve();
            else reject(new Error(failure));
          });
        },
        failed: (error) => {
          peer.picker.failed(url);
          reject(error);
        },
      },
    );
    call.setSocketKeepAlive(true, SNAPSHOT_KEEP_ALIVE_MS);
    this.#sending.set(peer.id, call);
    // Awaited below. Until then, a failure only stops the write loop.
    outcome.catch(() => {});
    let timer: Timer | undefined;
    // The timeout restarts as long as the peer is still draining the send buffer.
    const arm = (ms: number): void => {
      timer?.cancel();
      const before = deliveredBytes(call.socket);
      timer = systemClock.setTimer(ms, () => {
        const delivered = deliveredBytes(call.socket);
        if (delivered !== before && delivered < writeProgress(call.socket)) arm(ms);
        else call.destroy(new Error(`no progress within ${ms} ms`));
      });
    };
    try {
      const body = snapshotBody(message, store);
      let chunk = await body.read(SNAPSHOT_CHUNK_BYTES);
      while (chunk.length > 0 && !call.destroyed) {
        arm(SNAPSHOT_STALL_MS);
        await Promise.race([written(call, chunk), outcome]);
        chunk = await body.read(SNAPSHOT_CHUNK_BYTES);
      }
      call.end();
      arm(SNAPSHOT_ANSWER_TIMEOUT_MS + Math.ceil(store.sizeBytes / SNAPSHOT_STORED_PER_MS));
      await outcome;
    } catch (error) {
      call.destroy();
      throw error;
    } finally {
      timer?.cancel();
    }
  }
}

function acceptedFormats(headers: Headers): string[] {
  return headerText(headers, 'accept-post')
    .split(',')
    .map((format) => format.trim());
}

/** Resolves when the kernel has the chunk. A failed write is reported through the request's outcome instead. */
function written(call: ClientRequest, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    call.write(chunk, (error) => {
      if (error === null || error === undefined) resolve();
    });
  });
}
