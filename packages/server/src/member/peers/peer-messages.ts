// Validates peer messages before Raft sees them. A message that no correct peer sends is logged and dropped.
import { type Clock, FatalError, hex64, Throttle, utf8Text } from '@quorate/base';
import { ConfChange, DecodeError } from '@quorate/proto';
import {
  ConfChangeType,
  type Consensus,
  type Entry,
  EntryType,
  type Message,
  MessageType,
} from '@quorate/raft';
import type { Logger } from '../../contracts/logger.ts';
import { decodeEntry } from '../../state/apply/entry-decode.ts';
import { toLogOp } from '../../state/apply/internal-op.ts';
import { parseMemberContext } from '../../state/membership/cluster-member.ts';
import { holdsKeyRequest } from '../features/v2-support.ts';
import { REJECTION_REPORT_INTERVAL_MS } from '../limits.ts';

export interface PeerMessagesOptions {
  readonly node: Consensus;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether entries for v2 keys may be proposed. */
  readonly acceptsV2: () => boolean;
}

export class PeerMessages {
  readonly #options: PeerMessagesOptions;
  readonly #warnings = new Throttle(REJECTION_REPORT_INTERVAL_MS);
  #refused = 0;

  constructor(options: PeerMessagesOptions) {
    this.#options = options;
  }

  /** Hands a message to raft. */
  step(message: Message): void {
    const { node, clock, acceptsV2 } = this.#options;
    const { type, entries } = message;
    if (
      type === MessageType.MsgProp &&
      !(entries.every(isApplicable) && (acceptsV2() || !entries.some(holdsKeyRequest)))
    ) {
      this.#report(message, 'the proposal cannot be applied');
      return;
    }
    node.beginTurn(clock.nowMs());
    const problem = node.receive(message);
    if (problem?.kind === 'invalid') this.#report(message, problem.reason);
  }

  #report(message: Message, reason: string): void {
    const { clock, logger } = this.#options;
    this.#refused++;
    if (!this.#warnings.allows(clock.nowMs())) return;
    logger.warn('rejected invalid Raft message', {
      from: hex64(message.from),
      type: message.type,
      term: message.term,
      reason,
      'refused-so-far': this.#refused,
    });
  }
}

const V2_WRITES: readonly string[] = ['PUT', 'POST', 'DELETE', 'QGET', 'SYNC'];

/** Whether a forwarded entry can be applied. One that cannot would crash every member, and again at each restart. */
export function isApplicable(entry: Entry): boolean {
  try {
    if (entry.type === EntryType.EntryConfChange) return isMembershipChange(ConfChange.decode(entry.data));
    if (entry.type !== EntryType.EntryNormal) return false;
    if (entry.data.length === 0) return true;
    const { v2, v3 } = decodeEntry(entry.data, entry.index);
    if (v2 !== undefined) return V2_WRITES.includes(v2.method);
    // Throws for a request that this version does not know.
    if (v3 !== undefined) toLogOp(v3, entry.index);
    return true;
  } catch (error) {
    if (error instanceof FatalError || error instanceof DecodeError || error instanceof SyntaxError)
      return false;
    throw error;
  }
}

/** @throws SyntaxError when the context of an added or updated member is malformed */
function isMembershipChange({ type, nodeID, context }: ConfChange): boolean {
  switch (type) {
    case ConfChangeType.ConfChangeRemoveNode:
      return true;
    case ConfChangeType.ConfChangeAddNode:
    case ConfChangeType.ConfChangeAddLearnerNode:
    case ConfChangeType.ConfChangeUpdateNode:
      return nodeID !== 0n && parseMemberContext(utf8Text(context)).member.id === nodeID;
    default:
      return false;
  }
}
