// What members can be doing when the power fails: how to bring each activity about, and how to tell that it is under way.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorate/base/testing';
import type { EtcdClient } from '@quorate/client';
import type { TestMember } from '../harness/cluster.ts';
import { DELAY_MS } from './disk.ts';
import type { Site } from './site.ts';

export const WAIT_MS = 60_000;
const SEGMENT_BYTES = 64_000_000;

/** A site under load. */
export interface Scene {
  readonly site: Site;
  readonly leader: TestMember;
  /** The member that the load and `client` talk to. */
  readonly member: TestMember;
  readonly client: EtcdClient;
  /** Repeats a request until the cut. */
  repeat(request: () => Promise<unknown>): void;
  /** Waits for this many more acknowledged writes. */
  writes(count: number): Promise<void>;
}

interface Activity {
  /** The cut falls at a random time within this long after the activity was seen to begin. */
  readonly windowMs: number;
  /** @returns whether it is under way, which must also be right once the members are dead */
  provoke(scene: Scene): Promise<() => boolean>;
}

function hasFile({ dataDir }: TestMember, folder: string, pattern: RegExp): boolean {
  const path = join(dataDir, folder);
  return existsSync(path) && readdirSync(path).some((name) => pattern.test(name));
}

export const ACTIVITIES = {
  writes: {
    windowMs: 300,
    async provoke({ site: { ledger } }) {
      const earlier = ledger.writes.length;
      return () => ledger.writes.slice(earlier).some(({ isAcknowledged }) => !isAcknowledged);
    },
  },

  'segment change': {
    windowMs: DELAY_MS / 2,
    async provoke({ member, client, repeat }) {
      // A branch that is not taken fills the WAL, and leaves the store as it is.
      const filler = { failure: [{ requestPut: { key: 'filler', value: Buffer.alloc(1_000_000, 'x') } }] };
      for (let stream = 0; stream < 2; stream++) repeat(() => client.kv.txn(filler));
      const wal = join(member.dataDir, 'member/wal');
      // The last segment has outgrown its allocation, and the next does not have its name yet.
      return () => {
        const segments = readdirSync(wal).filter((name) => name.endsWith('.wal'));
        return statSync(join(wal, segments.sort().at(-1) as string)).size > SEGMENT_BYTES;
      };
    },
  },

  snapshot: {
    windowMs: DELAY_MS / 2,
    async provoke({ member }) {
      return () => hasFile(member, 'member/snap', /\.snap\.tmp$/);
    },
  },

  compaction: {
    windowMs: 150,
    async provoke({ site: { ledger }, member, client, writes }) {
      await writes(300);
      const revision = ledger.highestRevision;
      ledger.compaction.asked = revision;
      await client.kv.compact({ revision });
      ledger.compaction.acknowledged = revision;
      const finished = new RegExp(`finished scheduled compaction.*"compact-revision":${revision}\\b`);
      return () => !finished.test(member.log);
    },
  },

  defragmentation: {
    windowMs: 4 * DELAY_MS,
    async provoke({ member, client, repeat }) {
      repeat(() => client.maintenance.defragment(member.clientURL).then(() => sleep(4 * DELAY_MS)));
      return () => hasFile(member, 'member/snap', /^db\.lmdb\.(defrag|old)$/);
    },
  },

  /** Needs three members. */
  'snapshot installation': {
    windowMs: 8 * DELAY_MS,
    async provoke({ site, leader, member }) {
      const lagging = site.cluster.members.find((one) => one !== leader && one !== member) as TestMember;
      await lagging.end('SIGKILL');
      const { raftIndex } = await leader.status();
      const compacted = (): number => Number([...leader.log.matchAll(/"compact-index":(\d+)/g)].at(-1)?.[1]);
      await until(() => compacted() > raftIndex + 100, WAIT_MS);
      site.start(lagging);
      return () => hasFile(lagging, 'member/snap', /^db\.lmdb\.(coming|building|ready|replaced)/);
    },
  },

  join: {
    windowMs: 800,
    async provoke({ site }) {
      const joiner = await site.join();
      return () => hasFile(joiner, '.', /^joining-/);
    },
  },

  /** Needs a witness. A cut after it falls among writes that were committed alone. */
  'taking the record': {
    windowMs: 2 * DELAY_MS,
    async provoke({ site, member }) {
      await site.leaveAlone(member);
      return () => site.isRecordChanging;
    },
  },

  /** Needs a witness. */
  'giving the record back': {
    windowMs: 2 * DELAY_MS,
    async provoke({ site, member, writes }) {
      const peer = await site.leaveAlone(member);
      await writes(100);
      site.start(peer);
      return () => site.isRecordChanging;
    },
  },
} satisfies Record<string, Activity>;

export type ActivityName = keyof typeof ACTIVITIES;
