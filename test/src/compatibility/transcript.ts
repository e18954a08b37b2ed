// Plays a seeded sequence of steps with one build's client, etcdctl and member, and records all that a user sees.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { seededRandom } from '@quorate/base';
import type * as Client from '@quorate/client';
import type { FieldInfo } from '@quorate/proto';
import { runCommand } from '../conformance/run-command.ts';
import { TestCluster } from '../harness/cluster.ts';
import { withoutFields } from './added-fields.ts';

/** What a step works with. */
export interface User {
  readonly etcd: Client.EtcdClient;
  /** The client of another instance of the application. */
  readonly other: Client.EtcdClient;
  readonly v2: Client.V2Client;
  pick<T>(...choices: T[]): T;
  /** One of a few keys, which all steps share. */
  key(): string;
  /** A text that no step has used. */
  unique(): string;
  /** Runs a command line whose words are separated by spaces. @returns its exit code and output */
  etcdctl(line: string, input?: string): Promise<string>;
}

export type Steps = Readonly<Record<string, (user: User) => Promise<unknown>>>;
/** Groups of steps, and how often each of their steps occurs. */
export type Mix = readonly (readonly [steps: Steps, times: number])[];

export interface Observation {
  readonly step: string;
  readonly result: unknown;
  readonly events: unknown;
}

/** Written after each step. A watch that has seen it has seen all of the step's events. */
const MARKER = 'k/marker';

/** An error's message may be reworded. Its name and fields may not change. */
function describeError(error: Error): object {
  const { name, code, reason, outcome, errorCode, status } = error as Error & Record<string, unknown>;
  return { error: name, code, reason, outcome, errorCode, status };
}

/** Converts to JSON values. IDs differ from run to run, so they are numbered in the order in which they appear. */
function normalizer(ignored: readonly FieldInfo[]): (value: unknown) => unknown {
  const ids = new Map<bigint, string>();
  const normalize = (value: unknown): unknown => {
    if (typeof value === 'bigint') {
      if (value < 2n ** 32n && value >= 0n) return `${value}n`;
      if (!ids.has(value)) ids.set(value, `ID ${ids.size + 1}`);
      return ids.get(value);
    }
    if (typeof value !== 'object' || value === null) return value;
    if (value instanceof Error) return describeError(value);
    if (value instanceof Uint8Array)
      return { [value.constructor.name]: Buffer.from(value).toString('latin1') };
    if (value instanceof Map) return { Map: normalize([...value]) };
    if (Array.isArray(value)) return value.map(normalize);
    const isHeader = 'clusterId' in value;
    const fields = Object.entries(value).filter(
      ([name]) => !(isHeader && ignored.some(({ property }) => property === name)),
    );
    return Object.fromEntries(fields.map(([name, field]) => [name, normalize(field)]));
  };
  return normalize;
}

async function play(
  user: User,
  steps: readonly [string, Steps[string]][],
  ignored: readonly FieldInfo[],
): Promise<Observation[]> {
  const normalize = normalizer(ignored);
  const watcher = user.other.watchPrefix('k/', { previous: true });
  await watcher.ready;
  const changes = watcher[Symbol.asyncIterator]();
  // Overlapping calls have a defined order only once the client is connected.
  await user.etcd.get(MARKER);
  const observations: Observation[] = [];
  for (const [step, act] of steps) {
    const result = await (async () => act(user))().catch((error: unknown) => ({ thrown: error }));
    await user.etcd.put(MARKER, '');
    const events = [];
    for (let next = await changes.next(); next.value.key !== MARKER; next = await changes.next())
      events.push(next.value);
    observations.push({ step, result: normalize(result), events: normalize(events) });
  }
  return observations;
}

/** Starts a member of the build in this directory, and plays the steps in the order that the seed gives. `ignored` are header fields. */
export async function transcriptOf(
  build: string,
  seed: number,
  mix: Mix,
  ignored: readonly FieldInfo[] = [],
): Promise<Observation[]> {
  const random = seededRandom(seed);
  const steps = mix
    .flatMap(([group, times]) => Array.from({ length: times }, () => Object.entries(group)).flat())
    .map((step) => ({ step, rank: random.nextFloat() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ step }) => step);
  const { EtcdClient, V2Client } = (await import(
    pathToFileURL(join(build, 'dist/client.js')).href
  )) as typeof Client;
  const cluster = new TestCluster(['--unsafe-no-fsync']);
  const member = await cluster.make('ours');
  const endpoints = [member.clientURL];
  let serial = 0;
  const user: User = {
    etcd: new EtcdClient({ endpoints }),
    other: new EtcdClient({ endpoints }),
    v2: new V2Client({ endpoints }),
    pick: (...choices) => choices[random.nextBelow(choices.length)] as (typeof choices)[number],
    key: () => `k/${user.pick('a', 'b')}/${user.pick(1, 2, 3)}`,
    unique: () => `u${serial++}`,
    async etcdctl(line, input = '') {
      const args = [join(build, 'bin/etcdctl'), `--endpoints=${member.clientURL}`, ...line.split(' ')];
      const { code, stdout, stderr } = await runCommand(process.execPath, args, {
        input,
        cwd: member.dataDir,
      });
      return `exit ${code}\n${withoutFields(stdout, ignored)}${code === 0 ? '' : stderr.replace(/^\{"level".*\n/gm, '')}`
        .replace(/127\.0\.0\.1:\d+/g, 'ADDRESS')
        .replace(/\b[\da-f]{12,20}\b/g, 'ID');
    },
  };
  try {
    member.program = [process.execPath, join(build, 'bin/etcd')];
    cluster.startMember(member, 'new');
    await cluster.healthy();
    return await play(user, steps, ignored);
  } finally {
    user.etcd.close();
    user.other.close();
    await cluster.dispose();
  }
}
