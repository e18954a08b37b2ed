// The platform of one simulated process. The product's `RunningInstance` builds everything else on it.
import { createHash } from 'node:crypto';
import type { Clock } from '@quorate/base';
import type { InstanceNetwork, InstancePorts, Platform, Standing } from '@quorate/server/internal';
import { Draw } from './draw.ts';
import type { ProcessSettings } from './restart-settings.ts';
import { askHash } from './sim-hashes.ts';
import type { NodeWorld, SimNode } from './sim-node.ts';

const HASH_MS = 60;
/** Small, so that the buffer overflows and the archive gets gaps. */
const ARCHIVE_BUFFER = { limitBytes: 256 * 1024, segmentBytes: 4096 };

export type AskStanding = (peerURLs: readonly string[]) => Promise<Standing>;

export function simPlatform(
  world: NodeWorld,
  node: SimNode,
  sizes: ProcessSettings['sizes'],
  askStanding: AskStanding = async () => ({ kind: 'silent', reason: 'this run does not simulate surveys' }),
): Platform {
  const { clock, disk } = node;
  return {
    clock,
    disk,
    random: new Draw(world.seed, `member${node.index}`, node.starts).random,
    store: {
      ready: async () => undefined,
      open: (directory, options) => node.openBackend(directory, options),
      orderResync: notSimulated('a resync'),
    },
    passwordHasher: simHasher(clock),
    createPorts: () => simPorts(node),
    createNetwork: () => simPeers(world, node, askStanding),
    openObjectStore: () => world.archive?.openStore(clock) ?? notSimulated('an archive')(),
    openWitness: async (url) => {
      const witness = world.witness ?? notSimulated('a witness')();
      return { store: witness.open(node, url), urlHash: url, directory: witness.directoryOf(node) };
    },
    sizes: {
      member: sizes,
      archiveBuffer: ARCHIVE_BUFFER,
    },
  };
}

function simPorts(node: SimNode): InstancePorts {
  const { life } = node.clock;
  let hasClients = false;
  const close = (): void => {
    if (hasClients && node.clock.life === life) node.router = undefined;
    hasClients = false;
  };
  return {
    clientServers: [],
    open: async () => {},
    openToClients: async (http, router) => {
      hasClients = true;
      if (node.clock.life === life) [node.http, node.router] = [http, router];
      return [];
    },
    drainClients: async () => close(),
    close,
  };
}

function simPeers(world: NodeWorld, node: SimNode, askStanding: AskStanding): InstanceNetwork {
  let transport: ReturnType<NodeWorld['createTransport']> | undefined;
  return {
    links: { remotes: [], isConnected: (id) => transport?.activeSinceMs(id) !== undefined },
    createTransport: (receiver, cluster) => {
      node.receiver = receiver;
      transport = world.createTransport(node, receiver, cluster);
      return transport;
    },
    askHash: ({ urls, revision }) => askHash(world, node, urls[0] ?? '', revision),
    askStanding,
    announceRestore: () => {
      node.announcesRestore = true;
      return node.name;
    },
    handler: notSimulated('the peer HTTP protocol'),
    fetchSnapshot: notSimulated('a resync'),
    rejectedUrls: new Set(),
    stagedIndex: undefined,
    peers: () => [],
    open() {},
    expectStore() {},
    expectNoStore() {},
    close() {},
  };
}

/** It has the format of a bcrypt hash. */
export function hashOf(password: Uint8Array | string): string {
  return `$2a$10$${createHash('sha256').update(password).digest('hex').slice(0, 53)}`;
}

function simHasher(clock: Clock): Platform['passwordHasher'] {
  const hash = (password: Uint8Array): Promise<string> =>
    new Promise((resolve) => clock.setTimer(HASH_MS, () => resolve(hashOf(password))));
  return { hash, verify: async (password, expected) => (await hash(password)) === expected };
}

function notSimulated(what: string): () => never {
  return () => {
    throw new Error(`this run does not simulate ${what}`);
  };
}
