// Limits what refused requests write to the audit log, so that they cannot rotate its history away. Within a period, each
// source gets a few records for each method; the rest are counted and become one summary.
import { hostOf } from '../../member/admission/caller-names.ts';
import { jsonLine } from './audit-record.ts';
import type { ObservedRequest } from './completion.ts';

export const REFUSAL_PERIOD_MS = 60_000;
export const MAX_RECORDS_PER_METHOD = 10;
const MAX_BYTES_PER_SOURCE = 32 * 1024;
const MAX_BYTES_OF_ALL_SOURCES = 256 * 1024;
/** Further sources share one summary, with the address `*`. */
const MAX_SOURCES = 64;
/** The user names that a summary lists, and their length. */
const MAX_CLAIMED_USERS = 8;
const MAX_NAME_LENGTH = 64;

/** An address, without its port, and the user, if one was identified. */
interface Source {
  readonly address: string;
  readonly user: string;
  bytes: number;
  readonly recorded: Map<string, number>;
  readonly summarized: Map<string, number>;
  readonly claimedUsers: Set<string>;
}

export class Refusals {
  readonly #sources = new Map<string, Source>();
  #bytes = 0;

  /** The request's own record, or undefined if it was counted for a summary instead. */
  admit(request: ObservedRequest, format: () => string): string | undefined {
    const { method, caller, category } = request;
    const source = this.#sourceOf(hostOf(caller.peer), caller.identity?.username ?? '');
    const recorded = source.recorded.get(method) ?? 0;
    if (
      recorded < MAX_RECORDS_PER_METHOD &&
      source.bytes < MAX_BYTES_PER_SOURCE &&
      this.#bytes < MAX_BYTES_OF_ALL_SOURCES
    ) {
      const line = format();
      const bytes = Buffer.byteLength(line);
      source.recorded.set(method, recorded + 1);
      source.bytes += bytes;
      this.#bytes += bytes;
      return line;
    }
    source.summarized.set(method, (source.summarized.get(method) ?? 0) + 1);
    if (source.claimedUsers.size < MAX_CLAIMED_USERS) {
      const isLogin = category === 'admin' && method.endsWith('/Authenticate');
      const name = isLogin ? request.subject().target?.['user'] : caller.login?.name;
      if (typeof name === 'string') source.claimedUsers.add(name.slice(0, MAX_NAME_LENGTH));
    }
    return undefined;
  }

  /** Ends the period. Returns its summaries, one line each. */
  summarize(time: string): string[] {
    const sources = [...this.#sources.values()].filter(({ summarized }) => summarized.size > 0);
    this.#sources.clear();
    this.#bytes = 0;
    return sources.map(({ address, user, summarized, claimedUsers }) =>
      jsonLine({
        time,
        user: user.slice(0, MAX_NAME_LENGTH),
        address,
        summarized: Object.fromEntries(summarized),
        claimed_users: claimedUsers.size === 0 ? undefined : [...claimedUsers],
      }),
    );
  }

  #sourceOf(address: string, user: string): Source {
    const key = `${address} ${user}`;
    let source = this.#sources.get(key);
    if (source !== undefined) return source;
    if (this.#sources.size >= MAX_SOURCES && address !== '*') return this.#sourceOf('*', '');
    source = { address, user, bytes: 0, recorded: new Map(), summarized: new Map(), claimedUsers: new Set() };
    this.#sources.set(key, source);
    return source;
  }
}
