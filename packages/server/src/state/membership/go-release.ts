// Patch releases of Go etcd changed how some entries are applied, and the cluster version does not tell them apart. So Quorate members
// record the release of the Go members in the log, and apply later entries by its rules. See ../../member/DESIGN.md.
import { utf8Bytes, utf8Text } from '@quorate/base';
import type { Backend } from '@quorate/storage';
import type { ApplyRules } from '../../contracts/apply-rules.ts';
import type { Requester } from '../../contracts/member-api.ts';
import type { PeerSoftware } from '../../contracts/transport.ts';
import type { Cluster } from './cluster.ts';
import { isBefore35 } from './version.ts';

/** For each rule, the first patch release of 3.4, 3.5, 3.6 and 3.7 that has it. Later minor releases have all of them. */
const NEVER = Number.POSITIVE_INFINITY;
const INTRODUCED: Readonly<Record<keyof ApplyRules, readonly number[]>> = {
  validatesGrants: [25, 8, 0, 0],
  exemptsRootFromLeaseChecks: [27, 10, 0, 0],
  authorizesNestedTxns: [42, 28, 9, 0],
  authorizesPutOptions: [44, 30, 11, 0],
  capsNestedPuts: [NEVER, 33, 14, 1],
  enforcesEveryAlarm: [NEVER, NEVER, 0, 0],
};

export function rulesOf(release: string): ApplyRules {
  const [, minor = 0, patch = 0] = release.split('.').map((part) => Number.parseInt(part, 10));
  const rules = Object.entries(INTRODUCED).map(([rule, patches]) => [
    rule,
    minor >= 4 && patch >= (patches[minor - 4] ?? 0),
  ]);
  return Object.fromEntries(rules);
}

const RECORD_KEY = utf8Bytes('quorateGoRelease');
const RECORD_USER = 'quorate-go-release:';

/**
 * The header that turns an alarm list request into a record of the Go release. Other implementations ignore it. No client can
 * forge it, because a user's auth revision is at least 1. An empty release means that no Go member is left.
 */
export function recordHeader(release: string): Requester {
  return { username: RECORD_USER + release, authRevision: 0 };
}

export class GoRelease {
  readonly #backend: Pick<Backend, 'get' | 'put' | 'delete'>;
  readonly #cluster: Pick<Cluster, 'members' | 'version'>;
  readonly #softwareOf: (id: bigint) => PeerSoftware | undefined;
  #recorded: string | undefined;
  #cached: { readonly release: string; readonly rules: ApplyRules } | undefined;

  constructor(
    backend: Pick<Backend, 'get' | 'put' | 'delete'>,
    cluster: Pick<Cluster, 'members' | 'version'>,
    softwareOf: (id: bigint) => PeerSoftware | undefined,
  ) {
    this.#backend = backend;
    this.#cluster = cluster;
    this.#softwareOf = softwareOf;
    const stored = backend.get('cluster', RECORD_KEY);
    this.#recorded = stored && utf8Text(stored);
  }

  get recorded(): string | undefined {
    return this.#recorded;
  }

  /** The release to follow, if any. Data written only by Go members has no record, so the version that they announce is used. */
  get followed(): string | undefined {
    if (this.#recorded !== undefined) return this.#recorded;
    for (const { id } of this.#cluster.members()) {
      const software = this.#softwareOf(id);
      if (software?.isOurs === false) return software.version;
    }
    return undefined;
  }

  /** Without a Go member, these are the rules of every earlier Quorate release. */
  get rules(): ApplyRules {
    const release = this.followed ?? (isBefore35(this.#cluster.version) ? '3.4.23' : '3.7.0');
    if (this.#cached?.release !== release) this.#cached = { release, rules: rulesOf(release) };
    return this.#cached.rules;
  }

  /** Applies the header of an alarm entry, if it is a record. */
  apply(header: Requester | undefined): void {
    if (header?.authRevision !== 0 || !header.username.startsWith(RECORD_USER)) return;
    this.store(header.username.slice(RECORD_USER.length));
  }

  /** Changes the record in this member's store. */
  store(release: string): void {
    this.#recorded = release || undefined;
    if (this.#recorded === undefined) this.#backend.delete('cluster', RECORD_KEY);
    else this.#backend.put('cluster', RECORD_KEY, utf8Bytes(this.#recorded));
  }
}
