// --root-password-file: enables v3 authentication before the client port opens, so that it is never open without it.
import { readFileSync } from 'node:fs';
import { type Clock, errors, FatalError, passwordWarning, sleep, typedPassword } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { Member } from '../../member/member.ts';
import { ROOT } from '../../state/auth/auth-store.ts';

const RETRY_INTERVAL_MS = 500;

type WithoutEnvelope<Op> = Op extends RaftOp ? Pick<Op, 'kind' | 'request'> : never;

/** Undefined if no file is named. @throws FatalError */
export function readRootPassword(file: string, logger: Logger): string | undefined {
  if (file === '') return undefined;
  let password: string;
  try {
    password = typedPassword(readFileSync(file));
  } catch (cause) {
    throw new FatalError(`cannot read --root-password-file: ${(cause as Error).message}`, { cause });
  }
  if (!/^[^\r\n]+$/.test(password))
    throw new FatalError(`--root-password-file ${file} must hold a password on a single line`);
  const warning = passwordWarning(password);
  if (warning !== undefined) logger.warn(`--root-password-file: ${warning}`, { file });
  return password;
}

/**
 * Resolves once authentication is enabled or the member stops. Several members may run this at once.
 * A learner in a Go etcd cluster (`isPassive`) waits instead of proposing. With `promotesItself` it cannot wait, because it
 * requests its promotion only after it serves clients.
 */
export async function ensureAuth(
  member: Member,
  password: string,
  clock: Clock,
  logger: Logger,
  { promotesItself } = { promotesItself: false },
): Promise<void> {
  // Such a learner proposes nothing on its own initiative. A dummy connection marks the proposals as an operator's requests.
  const connection = promotesItself && member.isPassive() ? {} : undefined;
  const propose = (op: WithoutEnvelope<RaftOp>): Promise<unknown> =>
    new Promise((done, failed) =>
      member.propose(
        { ...op, raw: undefined, requester: undefined },
        { cancelled: false, done, failed },
        connection,
      ),
    );
  const isPending = (): boolean => !member.isStopping() && !member.auth.enabled;
  const mustWait = (): boolean => isPending() && !promotesItself && member.isPassive();
  if (mustWait())
    logger.warn(
      'a learner of a Go cluster does not enable authentication, so its client port stays closed; enable authentication, promote this member, or remove --root-password-file',
    );
  while (mustWait()) await sleep(clock, RETRY_INTERVAL_MS);
  while (isPending()) {
    try {
      const fields = await member.auth.authenticator.preparePassword({ password, hashedPassword: '' });
      const user = { name: ROOT, ...fields };
      await propose({ kind: 'authUserAdd', request: { ...user, options: { noPassword: false } } }).catch(
        (error: unknown) => {
          if (error !== errors.userAlreadyExist) throw error;
          return propose({ kind: 'authUserChangePassword', request: user });
        },
      );
      await propose({ kind: 'authUserGrantRole', request: { user: ROOT, role: ROOT } });
      await propose({ kind: 'authEnable', request: {} });
      logger.info('enabled authentication with the password in --root-password-file');
    } catch (error) {
      if (!isPending()) return;
      logger.warn('failed to enable authentication; retrying', { error: (error as Error).message });
      await sleep(clock, RETRY_INTERVAL_MS);
    }
  }
}
