// What the robustness run tracks about a member: its volume, its faults, and whether it may exit.
import { createWriteStream, type WriteStream } from 'node:fs';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { type MemberKind, programOf, TestMember } from '../harness/member.ts';
import type { Network, Place } from './network.ts';
import type { SlowWrites } from './slow-writes.ts';
import type { SyncTracer } from './sync-trouble.ts';
import type { Volume } from './volume.ts';

export interface MemberParts {
  readonly name: string;
  readonly kind: MemberKind;
  /** Replaces the command of its kind. */
  readonly program: TestMember['program'];
  readonly place: Place;
  readonly volume: Volume;
  readonly network: Network;
  /** Where its log goes. */
  readonly logDirectory: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly slowWrites: SlowWrites | undefined;
}

export class RobustMember extends TestMember {
  readonly volume: Volume;
  readonly slowWrites: SlowWrites | undefined;
  /** The flags of the run's features. */
  featureFlags: readonly string[] = [];
  /** Changes with every start. */
  life = 0;
  /** Whether an exit is expected. */
  mayEnd = false;
  isPaused = false;
  tracer: SyncTracer | undefined;
  /** Called when the process ends; `reason` is an exit code or a signal. */
  onExit: (reason: string) => void = () => {};
  readonly #parts: MemberParts;
  readonly #log: WriteStream;

  constructor(parts: MemberParts) {
    const { name, kind, place, volume } = parts;
    super(name, kind, place.clientPort, place.peerPort, volume.dataDir);
    this.clientHost = place.host;
    this.peerHost = place.host;
    this.peerListenPort = place.peerListenPort;
    this.program =
      place.inside === undefined ? parts.program : [...place.inside, ...(parts.program ?? programOf(kind))];
    this.volume = volume;
    this.slowWrites = parts.slowWrites;
    this.#parts = parts;
    this.#log = createWriteStream(join(parts.logDirectory, `${name}.log`));
  }

  override start(args: readonly string[]): void {
    super.start(args, { env: this.#parts.environment, onOutput: (text) => this.#log.write(text) });
    this.life++;
    this.mayEnd = false;
    this.isPaused = false;
    void this.child.ended.then((reason) => this.onExit(String(reason)));
    this.#parts.network.started(this.name, this.pid);
  }

  override end(signal: NodeJS.Signals): Promise<void> {
    this.mayEnd = true;
    return super.end(signal);
  }

  pause(): void {
    this.isPaused = true;
    this.signal('SIGSTOP');
  }

  resume(): void {
    this.isPaused = false;
    this.signal('SIGCONT');
  }

  /** How often its log has said this. */
  countInLog(message: string): number {
    return this.log.split(`"msg":"${message}"`).length - 1;
  }

  override async dispose(): Promise<void> {
    await super.dispose();
    this.#log.end();
    await finished(this.#log);
  }
}
