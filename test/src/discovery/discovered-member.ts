// Members, ours and Go's, that are told where to look for their cluster instead of who is in it.
import { Child } from '../harness/child.ts';
import { programOf } from '../harness/cluster.ts';
import { addressFlags, freePort, isHealthy, temporaryDirectory } from '../harness/process.ts';

export interface DiscoveredMember {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  output(): string;
  /** Resolves when it serves clients; rejects when it ends before. */
  ready(): Promise<void>;
  /** The exit code, or the signal, once it has ended by itself. */
  readonly ended: Promise<number | NodeJS.Signals>;
  /** Ends the process with a signal and starts it anew, on the same data. */
  restart(signal: NodeJS.Signals): Promise<void>;
  /** Ends it and removes its data. */
  dispose(): Promise<void>;
}

export interface DiscoveredMemberOptions {
  readonly name: string;
  readonly kind?: 'ours' | 'go';
  readonly args: readonly string[];
  readonly peerPort?: number;
  /** Words before the command, such as `unshare -m`. */
  readonly wrapper?: readonly string[];
}

/** Starts a member; whether it becomes ready depends on the others. */
export async function startDiscovered(options: DiscoveredMemberOptions): Promise<DiscoveredMember> {
  const { name, kind = 'ours', wrapper = [] } = options;
  const directory = temporaryDirectory();
  const clientPort = await freePort();
  const peerPort = options.peerPort ?? (await freePort());
  const words = [
    ...wrapper,
    ...programOf(kind),
    ...(kind === 'go' ? ['--enable-v2', '--logger', 'zap'] : []),
    ...['--name', name, '--data-dir', `${directory.path}/data`],
    ...addressFlags(clientPort, peerPort),
    ...options.args,
  ];
  let earlierOutput = '';
  let child = new Child(words);
  return {
    name,
    clientPort,
    peerPort,
    output: () => earlierOutput + child.output,
    ready: () => child.waitFor(`${name} to become ready`, () => isHealthy(clientPort)),
    get ended() {
      return child.ended;
    },
    restart: async (signal) => {
      await child.end(signal);
      earlierOutput += child.output;
      child = new Child(words);
    },
    dispose: () => child.end('SIGKILL').then(directory.dispose),
  };
}
