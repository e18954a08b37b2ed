// A stand-in for the scheduler and the kubelets: it runs each pod's command, probes it and reports its status. Every pod name
// has a node of its own. An unexpected exit, a failed liveness probe or an ignored SIGTERM fails the scenario,
// unless the process was frozen: as on a kubelet, that one is killed when its liveness probe fails or its grace period ends.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { sleep } from '../../../harness/cluster.ts';
import { api, listPods, type Pod, type Probe } from './api.ts';
import { createPodNetwork, Sandbox, syncDns } from './sandbox.ts';

/** Also the interval of probes, whose thresholds are applied as durations. */
const SYNC_INTERVAL_MS = 500;
const RESTART_DELAY_MS = 1_000;
const STOP_TIMEOUT_MS = 30_000;

export interface KubeletOptions {
  /** Called when a running pod has been deleted and its preStop hook has ended, before it gets SIGTERM. */
  beforeStop(pod: Pod): Promise<void>;
}

export class Kubelet {
  /** Pod names whose container may exit by itself. */
  readonly mayCrash = new Set<string>();
  readonly failedNodes = new Set<string>();
  readonly options: KubeletOptions;
  readonly #workers = new Map<string, PodWorker>();

  constructor(options: KubeletOptions) {
    this.options = options;
  }

  async start(): Promise<void> {
    await createPodNetwork();
    void this.#sync();
  }

  /** Kills the pod's process. Nothing is reported or started on the node until it leaves `failedNodes`. */
  failNode(name: string): void {
    this.failedNodes.add(name);
    this.#worker(name)?.kill();
  }

  /** Sends SIGSTOP: the process keeps its connections, and responds to nothing. */
  freeze(name: string): void {
    this.#worker(name)?.freeze();
  }

  /** What `kubectl exec` does. The command must succeed. @param input a string is typed on a terminal */
  async exec(name: string, command: readonly string[], input?: Uint8Array | string): Promise<void> {
    const worker = this.#worker(name);
    assert.ok(worker, `there is no pod ${name}`);
    await worker.exec(command, input);
  }

  /** Whether the process runs, has passed its readiness probe and is not being stopped. */
  isServing(name: string): boolean {
    return this.#worker(name)?.isServing() ?? false;
  }

  /** Like `isServing`, but also true for a deleted pod whose preStop hook still holds it. */
  isVoting(name: string): boolean {
    return this.#worker(name)?.isVoting() ?? false;
  }

  /** What the node controller does some time after a node has failed. */
  async markUnready(name: string): Promise<void> {
    await this.#worker(name)?.report({ started: true, ready: false });
  }

  #worker(name: string): PodWorker | undefined {
    return [...this.#workers.values()].findLast(({ pod }) => pod.metadata.name === name);
  }

  async #sync(): Promise<void> {
    for (; ; await sleep(SYNC_INTERVAL_MS)) {
      const pods = await listPods();
      await syncDns();
      for (const pod of pods) {
        const known = this.#workers.get(pod.metadata.uid);
        if (known !== undefined) known.pod = pod;
        else {
          const worker = new PodWorker(this, pod);
          this.#workers.set(pod.metadata.uid, worker);
          void worker.run();
        }
      }
    }
  }
}

interface ContainerState {
  readonly started: boolean;
  readonly ready: boolean;
}

class PodWorker {
  pod: Pod;
  readonly #kubelet: Kubelet;
  readonly #sandbox: Sandbox;
  #child: ChildProcess | undefined;
  #isFrozen = false;
  #isInPreStop = false;
  #reported: ContainerState | undefined;

  constructor(kubelet: Kubelet, pod: Pod) {
    this.pod = pod;
    this.#kubelet = kubelet;
    this.#sandbox = new Sandbox(pod);
  }

  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  freeze(): void {
    this.#isFrozen = true;
    // `child.kill` would mark the child as killed.
    process.kill(this.#child?.pid as number, 'SIGSTOP');
  }

  async exec(command: readonly string[], input?: Uint8Array | string): Promise<void> {
    const child = await this.#sandbox.start(command, { hasTerminal: typeof input === 'string' });
    child.stdin?.end(input);
    const [code] = await once(child, 'exit');
    assert.equal(code, 0, command.join(' '));
  }

  isServing(): boolean {
    return this.isVoting() && !this.#isDeleted();
  }

  isVoting(): boolean {
    const isRunning = this.#child?.killed === false && !this.#isFrozen;
    return isRunning && this.#reported?.ready === true && (!this.#isDeleted() || this.#isInPreStop);
  }

  async run(): Promise<void> {
    const { metadata, spec } = this.pod;
    const { name, uid } = metadata;
    if (spec.nodeName === undefined)
      await api('POST', `pods/${name}/binding`, { metadata: { name }, target: { name: `node-${name}` } });
    await this.#whileNodeIsDown();
    await this.#sandbox.create();
    while (!this.#isDeleted()) {
      const child = await this.#sandbox.start();
      await this.#supervise(child);
      await this.#whileNodeIsDown();
      const isJob = spec.restartPolicy === 'Never';
      const phase = child.exitCode === 0 ? 'Succeeded' : 'Failed';
      await this.report({ started: false, ready: false }, isJob ? phase : 'Running');
      if (isJob) break;
      assert.ok(child.killed || this.#kubelet.mayCrash.has(name), `${name} exited with ${child.exitCode}`);
      if (!this.#isDeleted()) await sleep(RESTART_DELAY_MS);
    }
    await this.#sandbox.destroy();
    if (this.#isDeleted())
      await api('DELETE', `pods/${name}`, { gracePeriodSeconds: 0, preconditions: { uid } });
  }

  async report(state: ContainerState, phase = 'Running'): Promise<void> {
    const previous = this.#reported;
    if (phase === 'Running' && previous?.started === state.started && previous.ready === state.ready) return;
    this.#reported = state;
    const [{ name, image }] = this.pod.spec.containers;
    const ready = { type: 'Ready', status: state.ready ? 'True' : 'False', lastTransitionTime: new Date() };
    const status = {
      phase,
      podIP: this.#sandbox.address,
      containerStatuses: [{ name, image, ...state }],
      ...(previous?.ready === state.ready ? {} : { conditions: [ready] }),
    };
    await api('PATCH', `pods/${this.pod.metadata.name}/status`, { status });
  }

  /** Resolves when the process has exited. */
  async #supervise(child: ChildProcess): Promise<void> {
    this.#child = child;
    const { metadata, spec } = this.pod;
    const [{ startupProbe, livenessProbe, readinessProbe }] = spec.containers;
    const hasExpired = (probe: Probe | undefined, sinceMs: number): boolean =>
      probe !== undefined &&
      performance.now() - sinceMs > 1000 * probe.periodSeconds * probe.failureThreshold;
    let [started, liveMs, readyMs, stopMs] = [false, performance.now(), Number.NEGATIVE_INFINITY, 0];
    let graceEndMs = 0;
    for (; child.exitCode === null && child.signalCode === null; await sleep(SYNC_INTERVAL_MS)) {
      if (child.killed) {
        const limitMs = this.#isFrozen ? graceEndMs : stopMs + STOP_TIMEOUT_MS;
        const isLate = stopMs > 0 && performance.now() > limitMs;
        if (isLate) this.#killStuck(`${metadata.name} ignores SIGTERM`);
      } else if (this.#isDeleted()) {
        // A later deletion with a shorter grace period, as by `kubectl delete --now`, does not reach a stop that has begun.
        graceEndMs = performance.now() + 1000 * (this.pod.metadata.deletionGracePeriodSeconds ?? 0);
        await this.#preStop(child, graceEndMs);
        await this.#kubelet.options.beforeStop(this.pod);
        child.kill('SIGTERM');
        stopMs = performance.now();
      } else {
        const liveness: Probe | undefined = started ? livenessProbe : startupProbe;
        if (await this.#passes(liveness)) [started, liveMs] = [true, performance.now()];
        if (hasExpired(liveness, liveMs)) this.#killStuck(`${metadata.name} fails its liveness probe`);
        if (started && (await this.#passes(readinessProbe))) readyMs = performance.now();
        if (!child.killed) await this.report({ started, ready: !hasExpired(readinessProbe, readyMs) });
      }
    }
    this.#child = undefined;
    this.#isFrozen = false;
  }

  /** Runs the hook until it ends, the container exits or the grace period is over. */
  async #preStop(container: ChildProcess, graceEndMs: number): Promise<void> {
    const command = this.pod.spec.containers[0].lifecycle?.preStop.exec.command;
    if (command === undefined) return;
    this.#isInPreStop = true;
    // Process 1 is not the container's here, and the hook's own output already goes to the pod's log.
    const hook = await this.#sandbox.start(command.map((one) => one.replace('/proc/1/fd/1', '/dev/null')));
    const isDue = (): boolean => performance.now() > graceEndMs;
    while (hook.exitCode === null && container.exitCode === null && !container.killed && !isDue())
      await sleep(100);
    assert.ok(!hook.exitCode, `the preStop hook of ${this.pod.metadata.name} exited with ${hook.exitCode}`);
    hook.kill('SIGKILL');
    this.#isInPreStop = false;
  }

  #killStuck(reason: string): void {
    assert.ok(this.#isFrozen, reason);
    this.kill();
  }

  async #passes(probe: Probe | undefined): Promise<boolean> {
    if (probe === undefined) return true;
    try {
      const response = await fetch(
        `http://${this.#sandbox.address}:${probe.httpGet.port}${probe.httpGet.path}`,
        {
          signal: AbortSignal.timeout(1000 * probe.timeoutSeconds),
        },
      );
      await response.text();
      return response.ok;
    } catch {
      return false;
    }
  }

  #isDeleted(): boolean {
    return this.pod.metadata.deletionTimestamp !== undefined;
  }

  async #whileNodeIsDown(): Promise<void> {
    while (this.#kubelet.failedNodes.has(this.pod.metadata.name)) await sleep(SYNC_INTERVAL_MS);
  }
}
