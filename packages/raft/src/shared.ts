// The state that outlives a change of role, and the output of the current turn.
import { assert, hex64 } from '@quorate/base';
import type { RaftMessage, RaftMessageType } from '@quorate/proto';
import type { ConfirmedRead, Options } from './contract.ts';
import { Delivery } from './delivery.ts';
import { newMessage } from './entries.ts';
import { Journal } from './journal.ts';
import { DEFAULT_LIMITS, type Limits } from './limits.ts';
import { Log } from './log.ts';
import { Members } from './members.ts';

export class Shared {
  readonly id: bigint;
  readonly options: Omit<Options, 'stored'>;
  readonly limits: Limits;
  readonly log: Log;
  readonly journal: Journal;
  readonly delivery: Delivery;
  readonly members: Members;
  readonly messages: RaftMessage[] = [];
  readonly reads: ConfirmedRead[] = [];
  /** The time since startup, without the pauses of the process. Every deadline refers to it. */
  timeMs = 0;

  constructor({ stored, ...options }: Options) {
    assert(options.id !== 0n, 'the member ID must not be 0');
    assert(
      options.heartbeatMs > 0 && options.electionTimeoutMs > options.heartbeatMs,
      'the heartbeat interval must be positive, and shorter than the election timeout',
    );
    this.id = options.id;
    this.options = options;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    for (const [name, limit] of Object.entries(this.limits)) assert(limit >= 1, `${name} must be at least 1`);
    this.log = new Log(stored);
    this.journal = new Journal(this.log, stored.hardState);
    this.delivery = new Delivery(this.log);
    this.members = new Members(stored.snapshot.confState);
  }

  get isVoter(): boolean {
    return this.members.voters.has(this.id);
  }

  /** Whether less than an election timeout has passed since then. */
  isRecent(timeMs: number): boolean {
    return this.timeMs < timeMs + this.options.electionTimeoutMs;
  }

  report(level: 'info' | 'warn', message: string, fields: Record<string, string | number> = {}): void {
    this.options.logger?.[level](message, {
      ...fields,
      term: this.journal.term,
      'local-member-id': hex64(this.id),
    });
  }

  /** Queues a message. It is sent at the end of this turn, so any state that it promises must already be durable. */
  send(to: bigint, type: RaftMessageType, fields?: Partial<RaftMessage>): void {
    assert(to !== this.id && to !== 0n, 'a message must go to another member');
    const message = newMessage(type, to);
    message.from = this.id;
    message.term = this.journal.term;
    this.messages.push(Object.assign(message, fields));
  }
}
