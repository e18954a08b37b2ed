// A cluster of three for tests, without a network and on a clock that stands still.
import { seededRandom } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import type { PeerReceiver, PeerTransport } from '../../contracts/transport.ts';
import type { Member } from '../member.ts';
import type { MemberOverrides } from './bare-member.ts';
import { TestPlace } from './fixtures.ts';
import { type Interference, interferingDisk } from './interfering-disk.ts';
import { TestClock } from './test-clock.ts';

export const ELECTION_MS = 1000;
const names = ['a', 'b', 'c'];

/** Three members in one process, each with a disk that the test can stall. */
export class Trio {
  readonly clock = new TestClock();
  readonly disks: Interference[] = names.map(() => ({}));
  readonly members: Member[] = [];
  readonly #places: TestPlace[] = [];
  readonly receivers = new Map<bigint, PeerReceiver>();
  /** Messages to and from these members are dropped. */
  readonly cutOff = new Set<bigint>();
  /** Members whose connections are known to be down. */
  readonly disconnected = new Set<bigint>();
  /** The version that peers report. */
  version: string | undefined;
  /** Whether peers announce themselves as Go etcd. */
  posesAsGo = false;
  sent = 0;
  /** How long Raft messages, lease requests and their responses travel. */
  delayMs = 0;
  /**
   * Called for every message that is sent, even if it is dropped. Snapshots are always
   * dropped, because this transport cannot carry their store.
   */
  onSend: ((message: Message) => void) | undefined;

  async start(overrides: MemberOverrides = {}): Promise<void> {
    for (const [at, name] of names.entries()) {
      const disk = interferingDisk(this.disks[at] as Interference);
      this.#places.push(new TestPlace({ clock: this.clock, disk }));
      this.members.push(await this.#launch(at, name, overrides));
    }
    for (let round = 0; round < 100 && this.leaders().length === 0; round++) await this.clock.advance(100);
    await this.clock.advance(500);
  }

  /** Simulates a power failure, and restarts the member on its durable data. Returns the new member and its data directory. */
  async restart(
    member: Member,
    overrides: MemberOverrides = {},
  ): Promise<{ readonly member: Member; readonly directory: string }> {
    const at = this.members.indexOf(member);
    const place = this.#places[at] as TestPlace;
    await place.crash(member);
    const again = await this.#launch(at, names[at] as string, overrides);
    this.members[at] = again;
    return { member: again, directory: place.directory };
  }

  /** Starts a fourth member, which has been added with the peer URL `http://NAME:2380`. */
  async join(name: string): Promise<Member> {
    const { clusterId, membership } = this.leaders()[0] as Member;
    this.#places.push(new TestPlace({ clock: this.clock }));
    const remotes = membership.members();
    const memberId = remotes.find(({ peerURLs }) => peerURLs.includes(`http://${name}:2380`))!.id;
    const member = await this.#launch(names.length, name, {
      origin: { identity: { memberId, clusterId, founding: undefined, remotes }, foundedWith: [] },
    });
    this.members.push(member);
    return member;
  }

  #launch(at: number, name: string, overrides: MemberOverrides = {}): Promise<Member> {
    return (this.#places[at] as TestPlace).start({
      name,
      initialCluster: names.map((one) => `${one}=http://${one}:2380`).join(','),
      initialAdvertisePeerUrls: [`http://${name}:2380`],
      random: seededRandom(at + 1),
      createTransport: (receiver, { memberId }) => {
        this.receivers.set(memberId, receiver);
        return this.#transport(memberId);
      },
      ...overrides,
    });
  }

  leaders(): Member[] {
    return this.members.filter((member) => member.isLeader());
  }

  at(member: Member): Interference {
    return this.disks[this.members.indexOf(member)] as Interference;
  }

  async stop(): Promise<void> {
    for (const [at, member] of this.members.entries()) await this.#places[at]?.crash(member);
    for (const place of this.#places) place.remove();
  }

  #carry(arrive: () => void): void {
    if (this.delayMs === 0) arrive();
    else this.clock.setTimer(this.delayMs, arrive);
  }

  #transport(from: bigint): PeerTransport {
    const askReport: PeerTransport['askReport'] = (id, _timeoutMs, done) =>
      void setImmediate(() => {
        const isCut = this.cutOff.has(from) || this.cutOff.has(id);
        const sender = this.receivers.get(from)?.report();
        if (!isCut && sender !== undefined) this.receivers.get(id)?.admit(sender);
        done(isCut ? undefined : this.receivers.get(id)?.report());
      });
    return {
      askReport,
      isPostingProposal: () => false,
      streamEndedMs: () => undefined,
      batchesOverLongLink: () => false,
      send: (messages) => {
        for (const message of messages) {
          this.onSend?.(message);
          if (this.cutOff.has(from) || this.cutOff.has(message.to)) continue;
          this.sent++;
          if (message.type === MessageType.MsgSnap) continue;
          this.#carry(() => setImmediate(() => this.receivers.get(message.to)?.step(message)));
        }
      },
      addPeer() {},
      removePeer() {},
      updatePeer() {},
      activeSinceMs: (id) => (this.disconnected.has(id) ? undefined : 0),
      versionOf: () => this.version,
      softwareOf: () => ({ version: '3.7.0', isOurs: !this.posesAsGo }),
      renewLease: (leader, id, term = 0) =>
        new Promise((resolve, reject) => {
          if (this.cutOff.has(from) || this.cutOff.has(leader)) return;
          const target = this.members.find(({ memberId }) => memberId === leader);
          const renewed = (ttl: number): void => this.#carry(() => resolve(ttl));
          const sink = { cancelled: false, renewed, failed: reject };
          this.#carry(() => target?.lease.keepAlive(id, sink, undefined, { memberId: from, term }));
        }),
      leaseTimeToLive: (leader, id, withKeys, term = 0) =>
        new Promise((resolve, reject) => {
          const target = this.members.find(({ memberId }) => memberId === leader);
          const answered = (ttl: number, grantedTtl: number, keyFields: Uint8Array): void =>
            this.#carry(() => resolve(ttl < 0 ? undefined : { ttl, grantedTtl, keyFields }));
          const sink = { cancelled: false, answered, failed: reject };
          this.#carry(() => target?.lease.timeToLive(id, withKeys, sink, { memberId: from, term }));
        }),
      promoteMember: () => Promise.reject(new Error('not in this test')),
      stop: () => Promise.resolve(),
    };
  }
}
