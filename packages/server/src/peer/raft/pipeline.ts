// Sends each message as a POST. Used while no stream is up, and for peers that cannot dial this member yet.
import type { Clock } from '@quorate/base';
import { RaftMessage } from '@quorate/proto';
import { type Message, MessageType } from '@quorate/raft';
import { REMOVED_TEXT } from '../../state/membership/removed.ts';
import type { Call, PeerAnswer, PeerHttpClient } from '../http/client.ts';
import { type Identity, requestHeaders } from '../http/headers.ts';
import { RAFT_PATH } from '../http/paths.ts';
import { CLUSTER_ID_MISMATCH, HISTORY_MISMATCH, INCOMPATIBLE_VERSION } from '../http/refusal.ts';
import type { UrlPicker } from '../http/url-picker.ts';
import {
  PIPELINE_CONNECTIONS,
  PIPELINE_QUEUE_BYTES,
  PIPELINE_QUEUE_MESSAGES,
  PIPELINE_TIMEOUT_MS,
} from '../limits.ts';
import { MessageQueue } from './message-queue.ts';

export interface PipelineOptions {
  readonly identity: Identity;
  readonly client: PeerHttpClient;
  readonly picker: UrlPicker;
  readonly clock: Clock;
  readonly succeeded: (message: Message, latencyMs: number) => void;
  readonly failed: (message: Message, reason: string) => void;
  readonly removed: () => void;
}

/** The reason that a POST failed, or undefined if it succeeded. */
export function postFailure(response: PeerAnswer): string | undefined {
  const text = response.body.toString('utf8').trim();
  switch (response.status) {
    case 204:
      return undefined;
    case 403:
      return REMOVED_TEXT;
    case 412:
      return [INCOMPATIBLE_VERSION, CLUSTER_ID_MISMATCH, HISTORY_MISMATCH].includes(text)
        ? text
        : `unhandled error "${text}" when precondition failed`;
    default:
      return `unexpected http status ${response.status}`;
  }
}

export class Pipeline {
  readonly #options: PipelineOptions;
  readonly #queue = new MessageQueue(PIPELINE_QUEUE_MESSAGES, PIPELINE_QUEUE_BYTES);
  readonly #calls = new Set<Call>();
  #stopped = false;
  bytesSent = 0;
  /** Proposals that are queued or have no response yet. */
  proposals = 0;

  constructor(options: PipelineOptions) {
    this.#options = options;
  }

  /** Sends or queues a message. Returns false if the queue is full. */
  send(message: Message): boolean {
    if (this.#stopped || !this.#queue.push(message)) return false;
    if (message.type === MessageType.MsgProp) this.proposals++;
    this.#next();
    return true;
  }

  stop(): void {
    this.#stopped = true;
    this.#queue.clear();
    for (const call of this.#calls) call.cancel();
    this.#calls.clear();
  }

  #next(): void {
    while (this.#calls.size < PIPELINE_CONNECTIONS) {
      const message = this.#queue.shift();
      if (message === undefined) return;
      this.#post(message);
    }
  }

  #post(message: Message): void {
    const { client, picker, identity, clock, succeeded, failed, removed } = this.#options;
    const url = picker.pick();
    const startedMs = clock.nowMs();
    const body = RaftMessage.encode(message);
    this.bytesSent += body.length;
    const call: Call = client.ask(
      {
        method: 'POST',
        url,
        path: RAFT_PATH,
        headers: { ...requestHeaders(identity), 'Content-Type': 'application/protobuf' },
        body,
        timeoutMs: PIPELINE_TIMEOUT_MS,
        // Raft tolerates a lost message, but a duplicated proposal would be applied twice.
        atMostOnce: true,
      },
      (error, response) => {
        this.#calls.delete(call);
        if (message.type === MessageType.MsgProp) this.proposals--;
        if (this.#stopped) return;
        const reason = response === undefined ? (error?.message ?? 'no response') : postFailure(response);
        if (reason === undefined) succeeded(message, clock.nowMs() - startedMs);
        else {
          picker.failed(url);
          failed(message, reason);
          // A 403 means that this member was removed only if the message is its own. For a
          // forwarded message, Go etcd means the original sender.
          if (response?.status === 403 && message.from === identity.id) removed();
        }
        this.#next();
      },
    );
    this.#calls.add(call);
  }
}
