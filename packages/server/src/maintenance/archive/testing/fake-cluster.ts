// Uploaders on a shared fake log. The state is the list of all entries' texts, so a restore shows exactly what it replayed.
import { seededRandom } from '@quorate/base';
import { type Entry, EntryType } from '@quorate/raft';
import { silentLogger } from '../../../contracts/logger.ts';
import { TestClock } from '../../../member/testing/test-clock.ts';
import { ArchiveError } from '../archive-error.ts';
import type { Point } from '../format/records.ts';
import { ArchiveReader } from '../restore/archive-reader.ts';
import { planRestore, type Target } from '../restore/plan.ts';
import { Playback } from '../restore/playback.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import type { ArchiveCounters } from '../upload/archived-member.ts';
import { EntryBuffer } from '../upload/entry-buffer.ts';
import { objectWriter } from '../upload/object-writer.ts';
import { Uploader } from '../upload/uploader.ts';

export interface FakeMember {
  readonly buffer: EntryBuffer;
  readonly uploader: Uploader;
  readonly counters: ArchiveCounters;
}

export class FakeCluster {
  readonly clock = new TestClock();
  readonly objects = new Map<string, Uint8Array>();
  readonly operations: string[] = [];
  readonly #random = seededRandom(1);
  /** Stalls a member's base upload after its first part. */
  readonly readsWaitFor = new Map<bigint, Promise<void>>();
  /** The history ID that each member has learned. */
  readonly histories = new Map<bigint, string>();
  readonly suspects = new Set<bigint>();
  readonly logged: string[] = [];
  members: FakeMember[] = [];
  /** Entry n has the text `texts[n - 1]` and leads to revision n. */
  texts: string[] = [];
  /** The cluster ID, ancestors and recipients that members get when they start. Running members keep theirs. */
  clusterId = 7n;
  ancestors: readonly string[] | undefined;
  recipients = '';
  leaderId = 1n;
  retentionMs = 0;
  wallOffsetMs = 0;
  fails: (operation: string, name: string) => boolean = () => false;

  wallMs(): number {
    return this.clock.wallMs() + this.wallOffsetMs;
  }

  /** Starts a member, which publishes itself as a real one does. */
  start(memberId: bigint, stoppedAt?: Point): FakeMember {
    const clock = {
      nowMs: () => this.clock.nowMs(),
      wallMs: () => this.wallMs(),
      setTimer: this.clock.setTimer.bind(this.clock),
      defer: this.clock.defer,
    };
    const store = new MemoryStore(this.objects, (operation, name) => {
      if (this.fails(operation, name)) throw new ArchiveError('UNAVAILABLE', 'outage');
      this.operations.push(`${operation} ${name}`);
    });
    const buffer = new EntryBuffer(clock, { stoppedAt, limitBytes: 4096, segmentBytes: 128 });
    const { ancestors } = this;
    const counters = { lagMs: 0, isUploading: false, failures: 0, uploadedBytes: 0 };
    const uploader = new Uploader({
      member: {
        memberId,
        clusterId: this.clusterId,
        ancestors: () => ancestors,
        settings: { maxLearners: 1, heartbeatIntervalMs: 100, electionTimeoutMs: 1000 },
        history: () => this.histories.get(memberId) ?? '0',
        leaderId: () => this.leaderId,
        isSuspect: () => this.suspects.has(memberId),
        catchUp: async () => {},
        openState: async (pinning) => {
          pinning();
          const file = Buffer.from('store');
          const store = {
            sizeBytes: file.length,
            read: async () => {
              await this.readsWaitFor.get(memberId);
              return file;
            },
            digest: async () => file,
            close() {},
          };
          return { v2: Buffer.from(JSON.stringify(this.texts)), store };
        },
      },
      buffer,
      store,
      write: objectWriter(store, undefined, counters),
      recipients: this.recipients,
      retentionMs: this.retentionMs,
      counters,
      clock,
      random: this.#random,
      logger: {
        ...silentLogger,
        info: (line) => this.logged.push(line),
        error: (line) => this.logged.push(line),
      },
    });
    const member = { buffer, uploader, counters };
    this.members.push(member);
    this.write();
    uploader.start();
    return member;
  }

  kill(member: FakeMember): void {
    member.uploader.stop();
    this.members = this.members.filter((other) => other !== member);
  }

  write(): void {
    const text = String(this.#random.nextUint32());
    const index = this.texts.push(text);
    const entry: Entry = { index, term: 1, type: EntryType.EntryNormal, data: Buffer.from(text) };
    for (const { buffer } of this.members) buffer.add(entry, index);
  }

  /** Writes twice a second. @returns the largest lag that a member reported */
  async run(seconds: number): Promise<number> {
    let lagMs = 0;
    for (let step = 0; step < 2 * seconds; step++) {
      this.write();
      await this.clock.advance(500);
      lagMs = Math.max(lagMs, ...this.members.map(({ counters }) => counters.lagMs));
    }
    return lagMs;
  }

  settle(): Promise<void> {
    return this.clock.advance(5000);
  }

  names(pattern: RegExp): string[] {
    return [...this.objects.keys()].filter((name) => pattern.test(name)).sort();
  }

  async restore(target: Target = { kind: 'newest' }, spanNumber?: number): Promise<string[]> {
    const time = target.kind === 'time' ? { wallMs: target.wallMs, nowMs: this.wallMs() } : undefined;
    const reader = await ArchiveReader.open(new MemoryStore(this.objects), undefined, { logs: 'all', time });
    const spans = reader.spans.filter(({ number }) => number === (spanNumber ?? number));
    const plan = planRestore(spans, target, this.wallMs());
    const playback = await Playback.open(reader, plan, {
      onBadBase: () => {},
      load: async ({ v2, store }) => {
        for await (const _part of store);
        const texts = JSON.parse(Buffer.from(v2).toString()) as string[];
        return {
          texts,
          get revision() {
            return texts.length;
          },
          apply: ({ data }) => void texts.push(Buffer.from(data).toString()),
          drain: async () => {},
        };
      },
    });
    await playback.advance(plan);
    return (playback.state as unknown as { texts: string[] }).texts;
  }
}
