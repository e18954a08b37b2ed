// Serves `GET /raft/snapshot`: the current state, in the format that a leader sends. A member that has found its own
// data corrupt uses it to resync. This is a Quorate extension; Go etcd responds with 405.
import { hex64, systemClock } from '@quorate/base';
import { RaftMessage } from '@quorate/proto';
import { type Message, MessageType } from '@quorate/raft';
import { type HttpResponse, setStallTimeout } from '@quorate/wire';
import type { Logger } from '../../contracts/logger.ts';
import { MAX_SNAPSHOT_DOWNLOADS, SNAPSHOT_CHUNK_BYTES, SNAPSHOT_STALL_MS } from '../limits.ts';
import { BBOLT_FORM, snapshotBody } from './body.ts';
import type { WholeState } from './sender.ts';

export interface SnapshotServerOptions {
  readonly logger: Logger;
  readonly openState: (takesPages: boolean) => Promise<WholeState>;
  /** See `confirmsDownload`. */
  readonly confirms: (peerURLs: readonly string[], ticket: string) => Promise<boolean>;
}

export class SnapshotServer {
  readonly #options: SnapshotServerOptions;
  #active = 0;

  constructor(options: SnapshotServerOptions) {
    this.#options = options;
  }

  /** Whether the member at these peer URLs has asked for the download that carries this ticket. Never rejects. */
  isConfirmed(peerURLs: readonly string[], ticket: string): Promise<boolean> {
    return this.#options.confirms(peerURLs, ticket);
  }

  /** Returns false if too many downloads are active. Otherwise ends the response, or disconnects on failure. */
  serve(to: bigint, response: HttpResponse, disconnect: () => void, progress = (): number => 0): boolean {
    if (this.#active >= MAX_SNAPSHOT_DOWNLOADS) return false;
    this.#active++;
    this.#stream(to, response, disconnect, progress).then(
      () => {
        this.#active--;
      },
      (error: Error) => {
        this.#active--;
        const fields = { 'remote-peer-id': hex64(to), error: error.message };
        this.#options.logger.warn('failed to serve database snapshot', fields);
        disconnect();
      },
    );
    return true;
  }

  async #stream(
    to: bigint,
    response: HttpResponse,
    disconnect: () => void,
    progress: () => number,
  ): Promise<void> {
    const { openState, logger } = this.#options;
    const { snapshot, store } = await openState(false);
    // The connection may have closed while the state was being opened.
    let isClosed = response.destroyed;
    let drained: () => void = () => {};
    response.on('drain', () => drained());
    response.on('close', () => {
      isClosed = true;
      drained();
    });
    try {
      const { index, term } = snapshot.metadata;
      const fields = { 'snapshot-index': index, 'remote-peer-id': hex64(to), bytes: store.sizeBytes };
      logger.info('serving database snapshot', fields);
      response.statusCode = 200;
      response.setHeader('Content-Type', BBOLT_FORM);
      const message: Message = RaftMessage.create({ type: MessageType.MsgSnap, to, term, snapshot });
      const body = snapshotBody(message, store);
      let chunk = await body.read(SNAPSHOT_CHUNK_BYTES);
      while (chunk.length > 0 && !isClosed) {
        if (!response.write(chunk)) {
          const stalled = setStallTimeout(systemClock, SNAPSHOT_STALL_MS, progress, disconnect);
          await new Promise<void>((resolve) => {
            drained = resolve;
            if (isClosed) resolve();
          });
          stalled.cancel();
        }
        chunk = await body.read(SNAPSHOT_CHUNK_BYTES);
      }
      if (isClosed) throw new Error('the connection was closed');
      response.end();
      logger.info('served database snapshot', fields);
    } finally {
      store.close();
    }
  }
}
