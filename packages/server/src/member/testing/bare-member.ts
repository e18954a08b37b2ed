// `@quorate/server/testing`: a member with a server's configuration, but without ports or peers.
import assert from 'node:assert/strict';
import { errors, seededRandom, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { LmdbBackend } from '@quorate/storage';
import { createMetrics } from '../../api/ops/metrics.ts';
import { defaultConfig, type ServerConfig } from '../../config/index.ts';
import { silentLogger } from '../../contracts/logger.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import { createMember } from '../../lifecycle/bootstrap/create-member.ts';
import { bcryptHasher } from '../../state/auth/passwords.ts';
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

export function startBareMember(overrides: MemberOverrides & { readonly dataDir: string }): Promise<Member> {
  return createMember(
    { ...defaultConfig(), ...overrides },
    {
      clock: systemClock,
      random: seededRandom(1),
      disk: nodeDisk,
      logger: silentLogger,
      observer: createMetrics().memberObserver,
      passwordHasher: bcryptHasher,
      inquirer: { members: async () => undefined, versions: async () => undefined },
      openBackend: (directory, options) => new LmdbBackend({ ...options, directory }),
      createTransport: () => noPeers,
      discover: undefined,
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
