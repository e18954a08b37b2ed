// `@quorate/server/testing`: a member with a server's configuration, but without ports or peers.
import assert from 'node:assert/strict';
import { errors, seededRandom, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { foundCluster, LmdbBackend } from '@quorate/storage';
import { createMetrics } from '../../api/ops/metrics.ts';
import { defaultConfig, type ServerConfig } from '../../config/index.ts';
import { foundingOrigin, type MemberOrigin } from '../../contracts/healing.ts';
import { silentLogger } from '../../contracts/logger.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import { createMember } from '../../lifecycle/bootstrap/create-member.ts';
import { bcryptHasher } from '../../state/auth/passwords.ts';
import { parseInitialCluster } from '../../state/membership/urls.ts';
import type { MemberHost } from '../host.ts';
import type { Member } from '../member.ts';

export type MemberOverrides = Partial<ServerConfig & MemberHost>;

/** A transport without peers. */
export const noPeers: PeerTransport = {
  send() {},
  addPeer() {},
  removePeer() {},
  updatePeer() {},
  activeSinceMs: () => undefined,
  isPostingProposal: () => false,
  streamEndedMs: () => undefined,
  batchesOverLongLink: () => false,
  askReport() {},
  versionOf: () => undefined,
  softwareOf: () => undefined,
  renewLease: () => Promise.reject(errors.noLeader),
  leaseTimeToLive: () => Promise.reject(errors.noLeader),
  promoteMember: () => Promise.reject(errors.noLeader),
  stop: () => Promise.resolve(),
};

/** What a survey finds for a founder whose peers are all empty. A member with a log ignores it. */
export function founderOrigin({ name, initialCluster, initialClusterToken }: ServerConfig): MemberOrigin {
  return foundingOrigin(foundCluster(parseInitialCluster(initialCluster), initialClusterToken, name));
}

export function startBareMember(overrides: MemberOverrides & { readonly dataDir: string }): Promise<Member> {
  const config = { ...defaultConfig(), ...overrides };
  return createMember(
    { ...config, origin: config.origin ?? founderOrigin(config) },
    {
      clock: systemClock,
      random: seededRandom(1),
      disk: nodeDisk,
      logger: silentLogger,
      observer: createMetrics().memberObserver,
      passwordHasher: bcryptHasher,
      openBackend: (directory, options) => new LmdbBackend({ ...options, directory }),
      createTransport: () => noPeers,
      openWitness: undefined,
      stagedIndex: undefined,
      beforeStart: async () => {},
      onApplied: undefined,
      judgeRestart: async () => 'wait',
      onReplaced: () => assert.fail('the member has received a snapshot'),
      onFatal: assert.ifError,
      ...overrides,
    },
  );
}
