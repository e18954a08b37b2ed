// Who is signed in. The member enforces every permission; the console reads them only to know which keys to list.
import {
  ALL_KEYS,
  type Connection,
  decodeRange,
  fromText,
  type KeyRange,
  unescapeBytes,
} from '@quorate/admin';
import type { ConsoleConfig } from '../../src/model/config.ts';
import { POLL_INTERVAL_MS } from '../limits.ts';
import { endVisit, route, Shared } from '../state.ts';
import { AUTH_TOKEN, call, needsSignIn, renewal, v2Authorization } from './gateway.ts';
import { ApiError, endpoint, isKind, readJson, send, sleep } from './http.ts';
import { isV2AuthEnabled, keyPath, pathSegment, sendV2 } from './v2-store.ts';

export interface Session {
  readonly relay: boolean;
  readonly relayConnection?: Connection | undefined;
  readonly user?: string | undefined;
  readonly readable: readonly KeyRange[];
  /** v2 has its own users. */
  readonly v2?: { readonly user: string } | undefined;
}

export interface V3Permission {
  readonly permType?: 'READ' | 'WRITE' | 'READWRITE';
  readonly key?: string;
  readonly range_end?: string;
}

const AUTH_USER = 'auth-user';

/** The v3 user whose data the page may hold. Unlike the session's user, it stays when authentication is disabled. */
let owner: string | undefined;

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

async function readRoles(): Promise<void> {
  const { user } = session.value;
  while (user !== undefined && user === session.value.user) {
    // If the roles are refused, views ask for every key and show the member's response.
    const readable = await readableRanges(user).catch((error: unknown) =>
      isKind(error, 'unavailable') ? undefined : [ALL_KEYS],
    );
    if (readable === undefined) await sleep(POLL_INTERVAL_MS);
    else if (user === session.value.user) return session.set({ ...session.value, readable });
  }
}

/** Waits only briefly, because reading the roles needs a quorum. Without a quorum, the page must still appear and report that. */
function adoptUser(user: string): Promise<void> {
  owner = user;
  session.set({ ...session.value, user });
  return Promise.race([readRoles(), sleep(POLL_INTERVAL_MS)]);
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
  if (user !== null) await adoptUser(user);
}

function dropV3User(): void {
  for (const name of [AUTH_TOKEN, AUTH_USER]) sessionStorage.removeItem(name);
  session.set({ ...session.value, user: undefined, readable: [ALL_KEYS] });
}

export function dropV2User(): void {
  v2Authorization.set(undefined);
  session.set({ ...session.value, v2: undefined });
}

export async function signIn(name: string, password: string): Promise<void> {
  try {
    await authenticate({ name, password });
  } catch (error) {
    // etcd 3.4 has no other way to tell, and the sign-in form cannot be closed.
    if (isKind(error, 'auth-disabled')) return followAuthChange(false);
    throw error;
  }
  sessionStorage.setItem(AUTH_USER, name);
  const isAnother = owner !== undefined && owner !== name;
  if (isAnother) dropV2User();
  await adoptUser(name);
  if (isAnother) endVisit();
  needsSignIn.set(false);
}

/** Go etcd shows a user's record only to root, so there a user must prove the password on the key or directory that is open. */
async function isV2Password(user: string, authorization: string): Promise<boolean> {
  const { params } = route.value;
  const open = unescapeBytes(params.get('key') ?? params.get('prefix') ?? '');
  for (const path of [`auth/users/${pathSegment(user)}`, keyPath(open, '')]) {
    try {
      await sendV2(path, { headers: { authorization } });
      return true;
    } catch (error) {
      if (!isKind(error, 'v2-forbidden')) throw error;
    }
  }
  return false;
}

export async function signInToV2(user: string, password: string): Promise<void> {
  if (!(await isV2AuthEnabled()))
    throw new ApiError('refused', 'v2 authentication is off, so there is no need to sign in.');
  const authorization = `Basic ${btoa(fromText(`${user}:${password}`))}`;
  if (!(await isV2Password(user, authorization)))
    throw new ApiError(
      'refused',
      'The name or password is wrong. On Go etcd, a user without the root role must first open a key or directory that they may read.',
    );
  const previous = session.value.v2?.user;
  v2Authorization.set(authorization);
  session.set({ ...session.value, v2: { user } });
  if (previous !== undefined && previous !== user) endVisit();
}

export function signOut(): void {
  if (session.value.user !== undefined) needsSignIn.set(true);
  owner = undefined;
  dropV3User();
  dropV2User();
  endVisit();
}

/** Follows a change of the v3 users, roles or authentication. Every view then loads again. */
export async function followAuthChange(isEnabled: boolean | undefined): Promise<void> {
  if (isEnabled === false) {
    if (renewal.value === undefined) dropV3User();
    else session.set({ ...session.value, readable: [ALL_KEYS] });
    needsSignIn.set(false);
  } else if (session.value.user === undefined) session.set({ ...session.value });
  else if (!needsSignIn.value) await Promise.race([readRoles(), sleep(POLL_INTERVAL_MS)]);
}
