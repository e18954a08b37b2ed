// The requests of a runbook's operator to a real member.
import type { MemberCommand, View } from '@quorate/simulator';
import type { TestMember } from '../harness/member.ts';

export const succeeds = (request: Promise<unknown>): Promise<boolean> =>
  request.then(
    () => true,
    () => false,
  );

export function sendCommand(member: TestMember, { kind, ...request }: MemberCommand): Promise<boolean> {
  const body = 'id' in request ? { ...request, id: undefined, ID: String(request.id) } : request;
  return succeeds(member.call(`cluster/member/${kind.slice('member'.length).toLowerCase()}`, body));
}

export async function readView(member: TestMember): Promise<View | undefined> {
  try {
    const { kvs = [] } = await member.call('kv/range', { key: btoa('key'), range_end: btoa('kez') });
    const members = await member.members();
    return {
      keys: (kvs as { key: string }[]).map(({ key }) => atob(key)),
      members: members.map(({ ID, peerURLs, isLearner }) => ({
        id: BigInt(ID),
        url: String(peerURLs),
        isLearner,
      })),
    };
  } catch {
    return undefined;
  }
}
