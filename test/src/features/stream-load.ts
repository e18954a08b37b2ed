// Keeps every kind of stream open on every front end of every Quorate member, and on a gRPC proxy.
import { type KeyValue, services } from '@quorate/proto';
import { Draw, type Report } from '@quorate/simulator';
import { GrpcError } from '@quorate/wire';
import { sleep, type TestMember } from '../harness/cluster.ts';
import type { Deployment } from './deployment.ts';
import { FrontEnd, PROTOCOLS } from './front-end.ts';
import * as users from './stream-users.ts';

interface Kind {
  readonly use: users.StreamUser;
  /** The longest pause before each use. */
  readonly pauseMs: number;
  /** The gateway has no path for it. */
  readonly needsGrpc?: true;
}

const pulse: users.StreamUser = async ({ front, progressed }) => {
  await front.call(services.KV.Put, { key: users.PULSE_KEY }, users.TIMEOUT_MS);
  progressed();
};

const MIN_PAUSE_MS = 250;
const KINDS: Readonly<Record<string, Kind>> = {
  pulse: { use: pulse, pauseMs: 2000, needsGrpc: true },
  watch: { use: users.watch, pauseMs: 1000 },
  keepAlive: { use: users.keepAlive, pauseMs: 1000 },
  observe: { use: users.observe, pauseMs: 1000 },
  health: { use: users.health, pauseMs: 1000, needsGrpc: true },
  rangeStream: { use: users.rangeStream, pauseMs: 5000, needsGrpc: true },
  lock: { use: users.lock, pauseMs: 10_000 },
  campaign: { use: users.campaign, pauseMs: 10_000 },
  snapshot: { use: users.snapshot, pauseMs: 120_000 },
};

export interface StreamJudge {
  readonly seed: number;
  readonly report: Report;
  count(name: string): void;
  saw?(who: string, kv: KeyValue): void;
}

export class StreamLoad {
  readonly #judge: StreamJudge;
  readonly #fronts: FrontEnd[] = [];
  readonly #running: Promise<void>[] = [];
  #isStopped = false;
  /** A client that has received nothing since then does not pause. */
  #awaitedSinceMs = 0;
  /** By client: when something last arrived, and the last error since. */
  readonly #states = new Map<string, { progressedMs: number; error: string }>();

  constructor(judge: StreamJudge) {
    this.#judge = judge;
  }

  async start(deployment: Deployment, members: readonly TestMember[]): Promise<void> {
    const ours = members.filter(({ kind }) => kind === 'ours');
    if (ours.length === 0) return;
    this.#use('proxy', new FrontEnd('grpc', await deployment.startProxy(ours), deployment));
    for (const { name, clientURL } of ours)
      for (const protocol of PROTOCOLS) this.#use(name, new FrontEnd(protocol, clientURL, deployment));
  }

  /** @param sinceMs by `performance.now` @throws Error that names the clients that have received nothing since then */
  assertProgress(sinceMs: number): true {
    this.#awaitedSinceMs = sinceMs;
    const stuck = [...this.#states].filter(([, { progressedMs }]) => progressedMs < sinceMs);
    if (stuck.length === 0) return true;
    throw new Error(stuck.map(([name, { error }]) => `${name} is stuck: ${error || 'no error'}`).join('\n'));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const front of this.#fronts) front.close();
    await Promise.all(this.#running);
  }

  #use(server: string, front: FrontEnd): void {
    this.#fronts.push(front);
    for (const [name, kind] of Object.entries(KINDS))
      if (front.protocol === 'grpc' || !kind.needsGrpc)
        this.#running.push(this.#repeat(name, kind, server, front));
  }

  async #repeat(name: string, { use, pauseMs }: Kind, server: string, front: FrontEnd): Promise<void> {
    const judge = this.#judge;
    const who = `${name} over ${front.protocol} at ${server}`;
    const state = { progressedMs: 0, error: '' };
    // Snapshots are too rare to wait for.
    if (use !== users.snapshot) this.#states.set(who, state);
    const isProxied = server === 'proxy';
    const session: users.Session = {
      front,
      isProxied,
      draw: new Draw(judge.seed, who),
      saw: (kv) => judge.saw?.(who, kv),
      progressed: () => {
        Object.assign(state, { progressedMs: performance.now(), error: '' });
        judge.count(`stream ${name} ${isProxied ? server : front.protocol}`);
      },
    };
    const isAwaited = (): boolean => this.#states.has(who) && state.progressedMs < this.#awaitedSinceMs;
    for (;;) {
      const dueMs = performance.now() + session.draw.between(0, pauseMs);
      do await sleep(MIN_PAUSE_MS);
      while (performance.now() < dueMs && !this.#isStopped && !isAwaited());
      if (this.#isStopped) return;
      try {
        await use(session);
      } catch (error) {
        if (!(error instanceof GrpcError)) return judge.report('stream', `${who}: ${(error as Error).stack}`);
        state.error = error.message;
        judge.count(`stream ended: ${error.message.replace(/[0-9.]+:[0-9]+/g, '…').slice(0, 70)}`);
      }
    }
  }
}
