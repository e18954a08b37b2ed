// What `etcdctl top` and the Activity page show, read from the JSON form of the Activity service's responses. Every
// name and range is one line of printable text: clients choose keys and user names, so all of them are escaped here.
import { escapeBytes, fromText } from '../bytes.ts';
import { decodeRange, describeRange } from '../key-range.ts';

export const TOP_PATH = '/v3/activity/top';
export const SPACE_PATH = '/v3/activity/space';

export const MEASURES = ['requests', 'writes', 'errors', 'bytesIn', 'bytesOut', 'keysScanned'] as const;
export type Measure = (typeof MEASURES)[number];

export const OTHER = '(other)';
const ANONYMOUS = '(anonymous)';

/** Totals over `Activity.windowSeconds`. */
export interface Usage extends Readonly<Record<Measure, number>> {
  readonly name: string;
  /** Empty for rows that cover both APIs. */
  readonly api: 'v2' | 'v3' | '';
}

interface Source {
  readonly member: string;
  readonly api: 'v2' | 'v3';
  readonly range: string;
  readonly user: string;
  readonly client: string;
}

export interface SlowRequest extends Source {
  readonly method: string;
  readonly durationMs: number;
  readonly ageMs: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly keysScanned: number;
  /** Empty on success. */
  readonly error: string;
}

/** The watchers of one connection under one prefix. */
export interface WatcherGroup extends Source {
  readonly count: number;
  /** Revisions, or v2 events, that the slowest of them has yet to be sent. */
  readonly lag: number;
  readonly bufferedBytes: number;
}

/** A connection whose requests had to wait in a fair queue. The counts start at its first wait. */
export interface HeldBackClient extends Omit<Source, 'range'> {
  readonly queue: string;
  readonly waiting: number;
  readonly queued: number;
  readonly waitedMs: number;
  readonly refused: number;
}

export interface LeaseOwner {
  readonly user: string;
  readonly client: string;
  readonly leases: number;
  readonly keys: number;
}

/** Bytes are those of the live keys and their values. */
export interface PrefixQuota {
  readonly name: string;
  readonly keys: number;
  readonly bytes: number;
  /** 0 if there is no such limit. */
  readonly maxKeys: number;
  readonly maxBytes: number;
  readonly exceededWrites: number;
  readonly isEnforced: boolean;
}

export interface Activity {
  readonly windowSeconds: number;
  readonly isSampled: boolean;
  readonly isV2Hidden: boolean;
  readonly total: Usage;
  readonly prefixes: readonly Usage[];
  readonly users: readonly Usage[];
  readonly clients: readonly Usage[];
  readonly methods: readonly Usage[];
  readonly slowest: readonly SlowRequest[];
  readonly watchers: readonly WatcherGroup[];
  readonly watcherCount: number;
  /** Only leases whose owner is known. */
  readonly leases: readonly LeaseOwner[];
  readonly leaseCount: number;
  readonly heldBack: readonly HeldBackClient[];
  readonly quotas: readonly PrefixQuota[];
}

export interface PrefixSpace {
  readonly name: string;
  readonly keys: number;
  readonly revisions: number;
  readonly liveBytes: number;
  readonly historyBytes: number;
}

export interface Space {
  readonly revision: number;
  readonly total: PrefixSpace;
  /** Largest first. */
  readonly prefixes: readonly PrefixSpace[];
  readonly quotas: readonly PrefixQuota[];
}

/** A message in the gateway's form: zero fields are absent, integers are strings, and bytes are in base64. */
class Message {
  readonly #fields: Readonly<Record<string, unknown>>;

  constructor(json: unknown) {
    this.#fields = Object(json);
  }
  has(name: string): boolean {
    return this.#fields[name] === true;
  }
  number(name: string): number {
    return Number(this.#fields[name]) || 0;
  }
  raw(name: string): string {
    return String(this.#fields[name] ?? '');
  }
  text(name: string): string {
    return escapeBytes(fromText(this.raw(name)));
  }
  bytes(name: string): string {
    return escapeBytes(atob(this.raw(name)));
  }
  message(name: string): Message {
    return new Message(this.#fields[name]);
  }
  list(name: string): Message[] {
    const items = this.#fields[name];
    return Array.isArray(items) ? items.map((item) => new Message(item)) : [];
  }
}

/** Adds up the given fields of the rows. */
export function sum<Field extends string>(
  rows: readonly Readonly<Record<NoInfer<Field>, number>>[],
  fields: readonly Field[],
): Record<Field, number> {
  const sums = fields.map((field) => [field, rows.reduce((total, row) => total + row[field], 0)]);
  return Object.fromEntries(sums);
}

/** Largest first. */
export function rank(rows: readonly Usage[], by: Measure): Usage[] {
  return rows.toSorted((a, b) => b[by] - a[by] || b.requests - a.requests || b.bytesOut - a.bytesOut);
}

/** Puts each table into its default order. */
export function sorted(activity: Activity): Activity {
  return {
    ...activity,
    prefixes: rank(activity.prefixes, 'requests'),
    users: rank(activity.users, 'requests'),
    clients: rank(activity.clients, 'requests'),
    methods: rank(activity.methods, 'requests'),
    slowest: activity.slowest.toSorted((a, b) => b.durationMs - a.durationMs),
    watchers: activity.watchers.toSorted(
      (a, b) => b.lag - a.lag || b.bufferedBytes - a.bufferedBytes || b.count - a.count,
    ),
    leases: activity.leases.toSorted((a, b) => b.leases - a.leases),
    heldBack: activity.heldBack.toSorted(
      (a, b) => b.refused - a.refused || b.waiting - a.waiting || b.waitedMs - a.waitedMs,
    ),
  };
}

/** `KV/Put` for `/etcdserverpb.KV/Put`. */
const shortMethod = (method: string): string => method.replace(/^\/[\w.]+\./, '');
/** The address is empty for a client on a Unix socket, or for one that disconnected before its request was recorded. */
const clientName = (address: string): string => address || '(unknown)';

function readUsage(rows: Message[], nameOf: (name: string) => string, hasApi: boolean): Usage[] {
  return rows.map((row) => ({
    name: row.has('other') ? OTHER : nameOf(row.bytes('name')),
    api: !hasApi || row.has('other') ? '' : row.has('v2') ? 'v2' : 'v3',
    requests: row.number('requests'),
    writes: row.number('writes'),
    errors: row.number('errors'),
    bytesIn: row.number('bytes_in'),
    bytesOut: row.number('bytes_out'),
    keysScanned: row.number('keys_scanned'),
  }));
}

function readSource(source: Message, member: string): Source {
  const range = { key: source.raw('key'), range_end: source.raw('range_end') };
  return {
    member,
    api: source.has('v2') ? 'v2' : 'v3',
    range: range.key + range.range_end === '' ? '' : describeRange(decodeRange(range)),
    user: source.bytes('user') || ANONYMOUS,
    client: clientName(source.text('client')),
  };
}

function readQuotas(response: Message): PrefixQuota[] {
  return response.list('quotas').map((quota) => ({
    name: quota.bytes('prefix'),
    keys: quota.number('keys'),
    bytes: quota.number('bytes'),
    maxKeys: quota.number('max_keys'),
    maxBytes: quota.number('max_bytes'),
    exceededWrites: quota.number('exceeded_writes'),
    isEnforced: !quota.has('warn_only'),
  }));
}

/** @param json the response at `TOP_PATH` */
export function readActivity(json: unknown, memberName: string): Activity {
  const top = new Message(json);
  const member = escapeBytes(fromText(memberName));
  const methods = readUsage(top.list('methods'), shortMethod, false);
  return sorted({
    windowSeconds: top.number('window_ms') / 1000,
    isSampled: top.has('sampled'),
    isV2Hidden: top.has('v2_hidden'),
    total: { name: 'total', api: '', ...sum(methods, MEASURES) },
    prefixes: readUsage(top.list('prefixes'), (name) => name || '(all keys)', true),
    users: readUsage(top.list('users'), (name) => name || ANONYMOUS, true),
    clients: readUsage(top.list('clients'), clientName, false),
    methods,
    slowest: top.list('slowest').map((request) => ({
      ...readSource(request.message('source'), member),
      method: shortMethod(request.text('method')),
      durationMs: request.number('duration_us') / 1000,
      ageMs: request.number('age_ms'),
      bytesIn: request.number('bytes_in'),
      bytesOut: request.number('bytes_out'),
      keysScanned: request.number('keys_scanned'),
      error: request.text('error'),
    })),
    watchers: top.list('watchers').map((group) => ({
      ...readSource(group.message('source'), member),
      count: group.number('count'),
      lag: group.number('lag'),
      bufferedBytes: group.number('buffered_bytes'),
    })),
    watcherCount: top.number('watcher_count'),
    leases: top.list('leases').map((owner) => ({
      user: owner.has('other') ? OTHER : owner.bytes('user') || ANONYMOUS,
      client: owner.has('other') ? OTHER : clientName(owner.text('client')),
      leases: owner.number('leases'),
      keys: owner.number('keys'),
    })),
    leaseCount: top.number('lease_count'),
    heldBack: top.list('held_back').map((row) => {
      const { range: _, ...source } = readSource(row.message('source'), member);
      return {
        ...source,
        queue: row.text('queue'),
        waiting: row.number('waiting'),
        queued: row.number('queued'),
        waitedMs: row.number('waited_us') / 1000,
        refused: row.number('refused'),
      };
    }),
    quotas: readQuotas(top),
  });
}

/** @param json the response at `SPACE_PATH` */
export function readSpace(json: unknown): Space {
  const space = new Message(json);
  const prefixes = space.list('prefixes').map((row) => ({
    name: row.has('other') ? OTHER : row.bytes('name'),
    keys: row.number('keys'),
    revisions: row.number('revisions'),
    liveBytes: row.number('live_bytes'),
    historyBytes: row.number('history_bytes'),
  }));
  return {
    revision: space.message('header').number('revision'),
    total: { name: 'total', ...sum(prefixes, ['keys', 'revisions', 'liveBytes', 'historyBytes']) },
    prefixes: prefixes.sort((a, b) => b.liveBytes + b.historyBytes - (a.liveBytes + a.historyBytes)),
    quotas: readQuotas(space),
  };
}
