// State-machine equality: members that have applied the same index are in the same state, HashKV and the whole v2 tree included.
// This is checked after every entry. A member's index never decreases while its process runs.
import { assert, utf8Bytes } from '@quorate/base';
import { crc32c } from '@quorate/host';
import type { ClusterMember, Member } from '@quorate/server/internal';
import type { SimNode } from '../sim-node.ts';
import type { Report } from '../violation.ts';
import { StoredHash } from './stored-hash.ts';
import { TreeHash } from './tree-hash.ts';

/** Leases and members are counted at every index, and compared in detail at multiples of this. */
const DETAILS_EVERY = 64;

/** One run of a member's process, and how far it has been checked. */
interface Life {
  readonly member: Member;
  readonly stored: StoredHash;
  readonly tree: TreeHash;
  index: number;
  revision: number;
  term: number;
}

export class StateChecker {
  readonly #report: Report;
  readonly #marks = new Map<number, { readonly mark: string; readonly who: string }>();
  readonly #lives = new Map<SimNode, Life>();
  /** How many marks were compared. A mark is a text that summarizes a member's state at one index. */
  compared = 0;

  /** Called whenever a member is seen at a new index. */
  onIndex: ((node: SimNode) => void) | undefined;

  constructor(report: Report) {
    this.#report = report;
  }

  /** The members' state mark at an index, if a member was observed there. */
  markAt(index: number): string | undefined {
    return this.#marks.get(index)?.mark;
  }

  /** Starts checking a member that has just started. */
  follow(node: SimNode): void {
    const { member, backend } = node;
    assert(member !== undefined && backend !== undefined, 'the member is up');
    const [stored, tree] = [new StoredHash(backend), new TreeHash(member.v2)];
    // A member that has more to apply may be in the middle of an entry, so the comparison starts with the next index.
    const index = member.appliedIndex() < member.committedIndex() ? member.appliedIndex() : 0;
    this.#lives.set(node, { member, stored, tree, index, revision: 0, term: 0 });
    // The member reports only whole batches of applied entries. To observe each entry, hook the calls that it makes before it
    // changes anything.
    const { kv } = member;
    const observing =
      <Parameters extends unknown[], Result>(call: (...parameters: Parameters) => Result) =>
      (...parameters: Parameters): Result => {
        if (!node.disk.crashed) this.applied(node);
        return call.apply(kv, parameters);
      };
    kv.setConsistentIndex = observing(kv.setConsistentIndex);
    kv.beginSlicedWrite = observing(kv.beginSlicedWrite);
  }

  applied(node: SimNode): void {
    const life = this.#lives.get(node);
    if (life === undefined || life.member !== node.member) return;
    const { member } = life;
    const index = member.appliedIndex();
    const revision = member.revision();
    const term = member.term();
    if (index < life.index || revision < life.revision || term < life.term) {
      this.#report(
        'monotonic',
        `${node.name} went from index ${life.index}, revision ${life.revision}, term ${life.term} to ${index}, ${revision}, ${term}`,
      );
    }
    if (index === life.index) return;
    life.index = index;
    life.revision = revision;
    life.term = term;
    this.onIndex?.(node);
    // After a restart, entries that the store already has are replayed only for the other state, so the store is ahead of the index.
    if (member.kv.consistentIndex > index) return;
    const mark = markOf(life, index % DETAILS_EVERY === 0);
    const known = this.#marks.get(index);
    if (known === undefined) {
      this.#marks.set(index, { mark, who: node.name });
      return;
    }
    this.compared++;
    if (known.mark !== mark)
      this.#report(
        'state-equality',
        `at index ${index} ${known.who} is "${known.mark}", ${node.name} is "${mark}"`,
      );
  }

  /**
   * Compares idle members in full detail, and asks each for its own HashKV.
   * @returns a function that checks the responses, once they have had time to arrive
   */
  conclude(nodes: readonly SimNode[]): () => void {
    const lives = nodes.flatMap((node) => this.#lives.get(node) ?? []);
    const marks = lives.map((life) => markOf(life, true));
    if (new Set(marks).size > 1)
      this.#report('state-equality', `in the end the members are ${marks.join(' / ')}`);
    const hashes: string[] = [];
    for (const { member, stored } of lives) {
      const expected = stored.at(member.revision(), member.kv.compactRevision);
      void member.kv.hashByRevision(0).then(({ hash, compactRevision, currentRevision }) => {
        hashes.push(`${hash} at ${currentRevision}, compacted ${compactRevision}`);
        if (hash !== expected)
          this.#report('state-equality', `HashKV is ${hash}; that of the stored records is ${expected}`);
      });
    }
    return () => {
      if (hashes.length !== nodes.length || new Set(hashes).size > 1)
        this.#report('state-equality', `in the end the hashes are ${hashes.join(' / ')}`);
    };
  }
}

/** The part of a mark that a restore reproduces. */
export function dataMarkOf(
  { kv, v2, auth }: Pick<Member, 'kv' | 'v2' | 'auth'>,
  stored: StoredHash,
  tree: TreeHash,
  leases: number,
): string {
  const { revision, compactRevision } = kv;
  const v3 = `revision ${revision} compacted ${compactRevision} HashKV ${stored.at(revision, compactRevision)}`;
  return `${v3} v2 ${v2.index} tree ${tree.now()} auth ${auth.enabled}/${auth.revision} leases ${leases};`;
}

function markOf({ member, stored, tree }: Life, inDetail: boolean): string {
  const rest = inDetail ? detailsOf(member) : `members ${member.membership.members().length}`;
  return `term ${member.term()} ${dataMarkOf(member, stored, tree, member.lease.count!())} ${rest}`;
}

/** Checksums of the leases with their keys, and of the members. */
function detailsOf(member: Member): string {
  const leases = [...member.lease.leases()].sort((a, b) => (a < b ? -1 : 1));
  const keys = leases.map(
    (id) =>
      `${id}:${(member.lease.attachedKeys(id) ?? []).map((key) => Buffer.from(key).toString('latin1')).join()}`,
  );
  // The name of an unpublished member is not part of the state: it is in the log's first entries, but not in snapshots.
  const nameOf = (one: ClusterMember): string => (one.clientURLs.length > 0 ? one.name : '');
  const members = member.membership
    .members()
    .map(
      (one) => `${one.id}/${nameOf(one)}/${one.peerURLs.join()}/${one.clientURLs.join()}/${one.isLearner}`,
    );
  return `leases ${crc32c(utf8Bytes(keys.join(';')))} members ${crc32c(utf8Bytes(members.join(';')))}`;
}
