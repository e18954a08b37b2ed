// Who may take a profile: the root role of an API whose authentication is on. Without a leader the local state decides, as for
// `etcdctl top`, because a cluster in trouble is the one worth profiling.
import { EtcdError, GrpcCode } from '@quorate/base';
import type { FairQueues } from '../../../member/admission/queues.ts';
import type { Member } from '../../../member/member.ts';
import type { Identified } from '../../../state/auth/authenticator.ts';
import { BasicAuth, type Credentials, parseBasic } from '../../../state/auth/v2/basic-auth.ts';
import { V2AuthState } from '../../../state/auth/v2/state.ts';
import type { V2Call } from '../../dispatch/v2-call.ts';

/** The check records the caller in the call, for the audit log. It rejects if the member cannot verify the credentials now. */
export function rootCheck(
  member: Pick<Member, 'auth' | 'v2' | 'leaderId'>,
  { queues, clientCertAuth }: { readonly queues: FairQueues; readonly clientCertAuth: boolean },
): (call: V2Call) => Promise<boolean> {
  const { auth } = member;
  const v2 = new V2AuthState(member.v2);
  const v2Logins = new BasicAuth(v2, auth.passwords);

  const verifyV3 = async (call: V2Call, { name, password }: Credentials): Promise<Identified> => {
    const request = { cancelled: false, inTurn: queues.logins.turnOf(call, name) };
    if (member.leaderId() !== 0n) return auth.verifyPassword(name, password, request);
    try {
      const token = await auth.authenticator.login(
        name,
        Buffer.from(password).toString(),
        request,
        async () => false,
      );
      return await auth.identify(token, undefined);
    } catch (error) {
      if (error instanceof EtcdError) return error;
      throw error;
    }
  };

  return async (call) => {
    const header = call.header('authorization');
    const basic = parseBasic(header ?? '');
    const commonName = clientCertAuth ? call.peer.tlsCommonName : undefined;
    if (!auth.enabled && !v2.enabled) return true;
    if (auth.enabled) {
      const who = await (basic ? verifyV3(call, basic) : auth.identify(header, commonName));
      call.login = basic && { name: basic.name, api: 'v3', isVerified: !(who instanceof EtcdError) };
      if (!(who instanceof EtcdError)) {
        call.identity = who;
        if (auth.enabled && auth.checkAdmin(who) === undefined) return true;
      } else if (who.code === GrpcCode.Unavailable || who.code === GrpcCode.ResourceExhausted) throw who;
    }
    if (!v2.enabled) return false;
    const username =
      header === undefined
        ? commonName
        : await v2Logins.identify(header, (name) => queues.logins.turnOf(call, name));
    call.login = basic && { name: basic.name, api: 'v2', isVerified: username !== undefined };
    if (username === undefined) return false;
    call.identity = { username, authRevision: 0, proof: basic ? 'password' : 'certificate' };
    return v2.isRoot(username);
  };
}
