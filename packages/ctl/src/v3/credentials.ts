// Reads user names and passwords from the flags or a prompt.
import { typedPassword } from '@quorate/base';
import { ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { askSecret, warnIfOdd } from '../cli/stdin.ts';
import { endpointsOf, tlsOf } from './client-factory.ts';

export interface UserAndPassword {
  readonly username: string;
  readonly password: string;
}

/** User name and password of the global flags; asks for the password if there is none. */
export async function credentialsOf(flags: Flags): Promise<UserAndPassword | undefined> {
  return splitCredentials(flags.string('user'), flags.string('password'), () => askSecret('Password: '));
}

/**
 * Returns the form of the password that the server accepts: cleaned up by `typedPassword`, or else exactly as given. The client
 * library tries both forms itself, so this is needed only for credentials that are passed on without a client.
 */
export async function asStored(
  saved: UserAndPassword,
  logIn: (typed: UserAndPassword) => Promise<unknown>,
): Promise<UserAndPassword> {
  const typed = { ...saved, password: typedPassword(saved.password) };
  return typed.password === saved.password
    ? saved
    : logIn(typed).then(
        () => typed,
        () => saved,
      );
}

export function asStoredInV2(saved: UserAndPassword, flags: Flags): Promise<UserAndPassword> {
  return asStored(saved, async (typed) => {
    const { openV2Client } = await import('./v2-client.ts');
    return openV2Client(await endpointsOf(flags), { tls: tlsOf(flags), ...typed }).auth.users();
  });
}

/** The request metadata for `--v2-user`. */
export async function v2Credentials(flags: Flags): Promise<Record<string, string>> {
  const given = flags.string('v2-user') || (process.env['QUORATE_V2_USER'] ?? '');
  const user = await splitCredentials(given, '', () => askSecret('v2 password: '));
  if (user === undefined) return {};
  const { password } = await asStoredInV2(user, flags);
  return {
    'v2-authorization': `Basic ${Buffer.from(`${user.username}:${password}`).toString('base64')}`,
  };
}

/** Splits `name:password`; `ask` is called if there is no password at all. */
export async function splitCredentials(
  user: string,
  password: string,
  ask: () => Promise<string>,
): Promise<UserAndPassword | undefined> {
  if (user === '') return undefined;
  if (password !== '') return { username: user, password };
  const colon = user.indexOf(':');
  if (colon !== -1) return { username: user.slice(0, colon), password: user.slice(colon + 1) };
  try {
    return { username: user, password: warnIfOdd(await ask()) };
  } catch (error) {
    throw new ExitError(ExitCode.Error, (error as Error).message);
  }
}
