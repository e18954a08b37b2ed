// The cases of the membership APIs. A single member keeps its quorum only if what it adds is a learner.
import { setTimeout as sleep } from 'node:timers/promises';
import { services } from '@quorate/proto';
import type { Client } from './client.ts';
import { type Action, type Case, call, inOrder, scenario } from './dimension.ts';

const { Cluster, Maintenance } = services;

/** The learner never starts. Its messages go to the member's own client port, which rejects them. */
export const learnerOf = ({ port }: Client): { peerURLs: string[]; isLearner: boolean } => ({
  peerURLs: [`http://127.0.0.1:${port}`],
  isLearner: true,
});

export async function idOf(client: Client, role: 'leader' | 'learner'): Promise<bigint> {
  const { members } = await client.grpc(Cluster.MemberList);
  return members.find(({ isLearner }) => isLearner === (role === 'learner'))?.ID ?? 0n;
}

/** A member's ID comes from its URLs and the current second, and the ID of a removed member is refused. */
const nextSecond: Action = () => sleep(1010 - (Date.now() % 1000));
const before = inOrder(nextSecond, (client) => client.grpc(Cluster.MemberAdd, learnerOf(client)));
const after: Action = async (client) =>
  client.grpc(Cluster.MemberRemove, { ID: await idOf(client, 'learner') });
export const withLearner = { before, after };

export const v3MemberCases: readonly Case[] = [
  call(Cluster.MemberList),
  scenario(Cluster.MemberAdd, (client) => client.call(Cluster.MemberAdd, learnerOf(client)), {
    before: nextSecond,
    after,
  }),
  scenario(
    Cluster.MemberUpdate,
    async (client) =>
      client.call(Cluster.MemberUpdate, {
        ID: await idOf(client, 'learner'),
        peerURLs: [`http://localhost:${client.port}`],
      }),
    withLearner,
  ),
  scenario(
    Cluster.MemberPromote,
    async (client) => client.call(Cluster.MemberPromote, { ID: await idOf(client, 'learner') }),
    { ...withLearner, refusal: /in sync with leader/ },
  ),
  scenario(
    Cluster.MemberRemove,
    async (client) => client.call(Cluster.MemberRemove, { ID: await idOf(client, 'learner') }),
    { before },
  ),
  scenario(Maintenance.MoveLeader, async (client) =>
    client.call(Maintenance.MoveLeader, { targetID: await idOf(client, 'leader') }),
  ),
  call(Maintenance.Downgrade, { version: '3.6' }),
];
