import { createWriteStream, readFileSync, type WriteStream } from 'node:fs';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { Child } from '../harness/child.ts';
import { type MemberKind, programOf } from '../harness/cluster.ts';
import type { Network, Place } from './network.ts';
import type { SyncTracer } from './sync-trouble.ts';
import type { Volume } from './volume.ts';

/** Lines of the log that are kept in memory. */
const LOG_TAIL_BYTES = 64 * 1024;

export interface MemberParts {
  readonly name: string;
  readonly kind: MemberKind;
  readonly place: Place;
  readonly volume: Volume;
  readonly network: Network;
  /** Where its log goes. */
  readonly logDirectory: string;
  readonly environment: Readonly<Record<string, string>>;
}

export class RobustMember {
  readonly name: string;
  readonly kind: MemberKind;
  readonly place: Place;
  readonly volume: Volume;
  readonly logFile: string;
  /** Changes with every start. */
  life = 0;
  /** Somebody wants it to be down, or does not mind. */
  mayEnd = false;
  isPaused = false;
  tracer: SyncTracer | undefined;
  /** Told when the process ends; `reason` is an exit code or a signal. */
  onExit: (reason: string) => void = () => {};
  #tail = '';
  readonly #parts: MemberParts;
  readonly #log: WriteStream;
  #child: Child | undefined;
  #ended: Promise<void> = Promise.resolve();

  constructor(parts: MemberParts) {
    this.#parts = parts;
    this.name = parts.name;
    this.kind = parts.kind;
    this.place = parts.place;
    this.volume = parts.volume;
    this.logFile = join(parts.logDirectory, `${parts.name}.log`);
    this.#log = createWriteStream(this.logFile);
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child?.running === true;
  }

  get url(): string {
    return this.place.clientURL;
  }

  /** The newest part of its log. */
  get logTail(): string {
    return this.#tail;
  }

  start(args: readonly string[]): void {
    const { place, network, environment } = this.#parts;
    const own = [
      ...['--name', this.name, '--data-dir', this.volume.dataDir],
      ...['--listen-client-urls', place.clientURL, '--advertise-client-urls', place.clientURL],
      ...['--listen-peer-urls', place.peerListenURL, '--initial-advertise-peer-urls', place.peerURL],
      ...(this.kind === 'go' ? ['--logger', 'zap', '--log-outputs', 'stderr', '--enable-v2'] : []),
    ];
    const child = new Child([...place.inside, ...programOf(this.kind), ...own, ...args], {
      env: environment,
      onOutput: (text) => {
        this.#log.write(text);
        this.#tail = (this.#tail + text).slice(-LOG_TAIL_BYTES);
      },
    });
    this.#child = child;
    this.life++;
    this.mayEnd = false;
    this.isPaused = false;
    this.#ended = child.ended.then((reason) => this.onExit(String(reason)));
    if (child.pid !== undefined) network.started(this.name, child.pid);
  }

  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.mayEnd = true;
    if (this.isRunning) this.#child?.signal(signal);
    await this.#ended;
  }

  pause(): void {
    this.isPaused = true;
    this.#child?.signal('SIGSTOP');
  }

  resume(): void {
    this.isPaused = false;
    this.#child?.signal('SIGCONT');
  }

  /** How often its log has said this. */
  countInLog(message: string): number {
    return readFileSync(this.logFile, 'utf8').split(`"msg":"${message}"`).length - 1;
  }

  async dispose(): Promise<void> {
    await this.end('SIGKILL');
    this.#log.end();
    await finished(this.#log);
  }
}
