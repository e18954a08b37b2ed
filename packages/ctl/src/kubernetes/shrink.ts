// Removes the members that a scale-down is about to delete, while they still count towards the quorum.
import { hex64 } from '@quorate/base';
import type { EtcdClient } from '@quorate/client';
import type { Member } from '@quorate/proto';
import { openClient } from '../v3/client-factory.ts';
import type { CommandContext } from '../v3/context.ts';
import { ordinalOf } from './api.ts';

/**
 * Removes one member whose ordinal is `replicas` or higher. Members outside the StatefulSet are left alone.
 * @returns a description of that member, or undefined if none is left
 * @throws Error if no removal is safe now
 */
export async function removeOne(
  context: CommandContext,
  set: string,
  replicas: number,
): Promise<string | undefined> {
  const { limited } = context;
  const call = async <T>(urls: readonly string[], use: (client: EtcdClient) => Promise<T>): Promise<T> => {
    const client = openClient(urls, context.tls(), await context.credentials(), context.flags);
    try {
      return await use(client);
    } catch (cause) {
      throw new Error(`${urls.join()}: ${(cause as Error).message}`, { cause });
    } finally {
      client.close();
    }
  };
  const list = (client: EtcdClient) => client.cluster.memberList({ linearizable: true }, limited);
  // Identify the pod by its peer URL, because a member that has not started yet has no name.
  const podOf = ({ peerURLs: [url = ''] }: Member): string => /\/\/([^.:]+)/.exec(url)?.[1] ?? '';
  const ordinal = (member: Member): number => ordinalOf(podOf(member), set) ?? -1;

  const endpoints = await context.endpoints();
  const { members } = await call(endpoints, list);
  const leaving = members.filter((member) => ordinal(member) >= replicas);
  if (leaving.length === 0) return undefined;

  const staying: Member[] = [];
  for (let at = 0; at < replicas; at++) {
    const member = members.find((one) => ordinal(one) === at && !one.isLearner && one.clientURLs.length > 0);
    if (member === undefined) throw new Error(`${set}-${at} is not a voting member`);
    await call(member.clientURLs, list);
    staying.push(member);
  }

  const { ID: successor, clientURLs } = staying[0] as Member;
  const status = await call(clientURLs, (client) =>
    client.maintenance.status(clientURLs[0] as string, limited),
  );
  const leader = leaving.find(({ ID }) => ID === status.leader);
  if (leader !== undefined)
    await call(leader.clientURLs, (client) => client.maintenance.moveLeader(successor, limited));

  // The cluster refuses to remove a live member that the quorum needs, so a member that is down may have to be removed first.
  let refusal: unknown;
  for (const member of leaving.toSorted((a, b) => ordinal(b) - ordinal(a))) {
    try {
      await call(clientURLs, (client) => client.cluster.memberRemove(member.ID, limited));
      return `${podOf(member)} (${hex64(member.ID)})`;
    } catch (error) {
      refusal = error;
    }
  }
  throw refusal;
}
