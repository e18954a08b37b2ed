// A read-only view of v2 auth in the local v2 tree. Cached records are compared with the tree on use, so entries from Go
// members and snapshots need no notification.
import { StringMap } from '@quorate/base';
import { compareUtf8, type V2Store } from '@quorate/v2store';
import { MAX_CACHED_CHARACTERS, MAX_CACHED_RECORDS } from '../limits.ts';
import {
  ALL_KEYS,
  covers,
  ENABLED_PATH,
  effectiveRoles,
  GUEST,
  parseRole,
  parseUser,
  ROLES_PATH,
  ROOT,
  type Role,
  USERS_PATH,
  type User,
} from './records.ts';

const rootRole: Role = { role: ROOT, permissions: ALL_KEYS };
const guestRoles = [GUEST];

type Tree = Pick<V2Store, 'valueAt' | 'childNames' | 'index'>;

export interface Stored<T> {
  readonly path: string;
  readonly text: string;
  readonly record: T;
  /** The index of the tree when `text` was last found in it. */
  index: number;
}

/** The users or the roles. */
export class Records<T> {
  readonly directory: string;
  readonly #tree: Tree;
  readonly #parse: (text: string) => T | undefined;
  readonly #cache = new StringMap<Stored<T>>();
  #cachedCharacters = 0;

  constructor(tree: Tree, directory: string, parse: (text: string) => T | undefined) {
    this.directory = directory;
    this.#tree = tree;
    this.#parse = parse;
  }

  names(): string[] {
    return this.#tree.childNames(this.directory).sort(compareUtf8);
  }

  find(name: string): Stored<T> | undefined {
    const { index } = this.#tree;
    const cached = this.#cache.get(name);
    if (cached !== undefined && (cached.index === index || this.#tree.valueAt(cached.path) === cached.text)) {
      cached.index = index;
      return cached;
    }
    // A name such as `../../1/key` would resolve to an ordinary key, which its writer could fill with a root user.
    if (name.includes('/')) return undefined;
    const path = `${this.directory}/${name}`;
    const text = this.#tree.valueAt(path);
    const record = text === undefined ? undefined : this.#parse(text);
    if (text === undefined || record === undefined) return undefined;
    if (this.#cache.size >= MAX_CACHED_RECORDS || this.#cachedCharacters >= MAX_CACHED_CHARACTERS) {
      this.#cache.clear();
      this.#cachedCharacters = 0;
    }
    this.#cachedCharacters += path.length + text.length;
    const stored = { path, text, record, index };
    this.#cache.set(name, stored);
    return stored;
  }
}

export class V2AuthState {
  readonly users: Records<User>;
  readonly roles: Records<Role>;
  readonly #tree: Tree;
  #enabled = false;
  #enabledIndex = -1;

  constructor(tree: Tree) {
    this.#tree = tree;
    this.users = new Records(tree, USERS_PATH, (text) => {
      const user = parseUser(text);
      return user && { user: user.user, password: user.password, roles: effectiveRoles(user) };
    });
    this.roles = new Records(tree, ROLES_PATH, (text) => {
      const role = parseRole(text);
      return role && { role: role.role, permissions: role.permissions };
    });
  }

  get enabled(): boolean {
    if (this.#enabledIndex !== this.#tree.index) {
      this.#enabledIndex = this.#tree.index;
      this.#enabled = this.#tree.valueAt(ENABLED_PATH) === 'true';
    }
    return this.#enabled;
  }

  user(name: string): User | undefined {
    return this.users.find(name)?.record;
  }

  role(name: string): Role | undefined {
    return name === ROOT ? rootRole : this.roles.find(name)?.record;
  }

  isRoot(username: string | undefined): boolean {
    return this.#rolesOf(username).includes(ROOT);
  }

  /** `username` is undefined for a guest. */
  mayAccess(
    username: string | undefined,
    key: string,
    access: 'read' | 'write',
    isRecursive: boolean,
  ): boolean {
    for (const role of this.#rolesOf(username)) {
      if (role === ROOT) return true;
      for (const pattern of this.role(role)?.permissions.kv[access] ?? []) {
        if (covers(pattern, key, isRecursive)) return true;
      }
    }
    return false;
  }

  #rolesOf(username: string | undefined): readonly string[] {
    return username === undefined ? guestRoles : (this.user(username)?.roles ?? []);
  }
}
