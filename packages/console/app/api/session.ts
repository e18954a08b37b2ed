// Who is signed in. The member enforces every permission; the console reads them only to know which keys to list.
import { ALL_KEYS, type Connection, decodeRange, fromText, type KeyRange } from '@quorate/admin';
import type { ConsoleConfig } from '../../src/model/config.ts';
import { POLL_INTERVAL_MS } from '../limits.ts';
import { Shared } from '../state.ts';
import { AUTH_TOKEN, call, needsSignIn, renewal, v2Authorization } from './gateway.ts';
import { ApiError, endpoint, isKind, readJson, send, sleep } from './http.ts';

export interface Session {
  readonly relay: boolean;
  readonly relayConnection?: Connection | undefined;
  readonly user?: string | undefined;
  readonly readable: readonly KeyRange[];
  /** v2 has its own users. */
  readonly v2?: { readonly user: string };
}

export interface V3Permission {
  readonly permType?: 'READ' | 'WRITE' | 'READWRITE';
  readonly key?: string;
  readonly range_end?: string;
}

const AUTH_USER = 'auth-user';

export const session = new Shared<Session>({ relay: false, readable: [ALL_KEYS] });

/** How a command that the page suggests reaches this cluster. A browser cannot know the user's certificate files. */
export function currentConnection(): Connection {
  const { relayConnection, user } = session.value;
  const { program, flags, ...rest } = relayConnection ?? {
    program: 'etcdctl',
    flags: { endpoints: endpoint.value },
  };
  return { ...rest, program, flags: { ...flags, ...(user && { user }) } };
}

export async function rolesOf(name: string): Promise<string[]> {
  return (await call<{ roles?: string[] }>('auth/user/get', { name })).roles ?? [];
}

export async function permissionsOf(role: string): Promise<V3Permission[]> {
  return (await call<{ perm?: V3Permission[] }>('auth/role/get', { role })).perm ?? [];
}

async function readableRanges(user: string): Promise<KeyRange[]> {
  const roles = await rolesOf(user);
  if (roles.includes('root')) return [ALL_KEYS];
  const permissions = (await Promise.all(roles.map(permissionsOf))).flat();
  return permissions.filter(({ permType }) => permType !== 'WRITE').map(decodeRange);
}

async function adoptUser(user: string): Promise<void> {
  for (;;) {
    // If the roles are refused, views ask for every key and show the member's response.
    const readable = await readableRanges(user).catch((error: unknown) =>
      isKind(error, 'unavailable') ? undefined : [ALL_KEYS],
    );
    if (readable !== undefined) return session.set({ ...session.value, user, readable });
    await sleep(POLL_INTERVAL_MS);
  }
}

/** Waits only briefly, because reading the roles needs a quorum. Without a quorum, the page must still appear and report that. */
function adoptUserSoon(user: string): Promise<void> {
  return Promise.race([adoptUser(user), sleep(POLL_INTERVAL_MS)]);
}

async function authenticate(credentials: object): Promise<void> {
  sessionStorage.setItem(AUTH_TOKEN, (await call<{ token: string }>('auth/authenticate', credentials)).token);
}

/** @throws ApiError if `etcdctl ui` does not accept this browser's token */
export async function startSession(): Promise<void> {
  const response = await send('/ui/config.json', {});
  const {
    relay = false,
    user: relayUser,
    connection,
    message = '',
  } = await readJson<ConsoleConfig>(response);
  if (!response.ok) throw new ApiError('other', message);
  session.set({ ...session.value, relay, relayConnection: connection });
  if (relayUser !== undefined) renewal.set({ renew: () => authenticate({}) });
  const user = relayUser ?? sessionStorage.getItem(AUTH_USER);
  if (user !== null) await adoptUserSoon(user);
}

export async function signIn(name: string, password: string): Promise<void> {
  await authenticate({ name, password });
  sessionStorage.setItem(AUTH_USER, name);
  await adoptUserSoon(name);
  needsSignIn.set(false);
}

export function signInToV2(user: string, password: string): void {
  v2Authorization.set(`Basic ${btoa(fromText(`${user}:${password}`))}`);
  session.set({ ...session.value, v2: { user } });
}

export function signOut(): void {
  sessionStorage.clear();
  location.reload();
}
