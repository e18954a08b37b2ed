// /v2/auth/enable, /v2/auth/users and /v2/auth/roles.
import { EtcdError, hex64 } from '@quorate/base';
import { V2Request } from '@quorate/proto';
import { compareUtf8 } from '@quorate/v2store';
import { notFound, V2AuthAdmin, V2AuthError } from '../../state/auth/v2/admin.ts';
import {
  type List,
  type Permissions,
  parseRole,
  parseUser,
  patternsOf,
  ROOT,
  type Role,
} from '../../state/auth/v2/records.ts';
import type { V2AuthState } from '../../state/auth/v2/state.ts';
import type { V2Call } from '../dispatch/v2-call.ts';
import { maxJsonBytes } from './limits.ts';
import type { V2Needs } from './needs.ts';
import { type RecordList, sendRecordList } from './record-list.ts';
import { sendJson, sendMessage, sendRefusal } from './respond.ts';

type AuthNeeds = Pick<V2Needs, 'clusterId' | 'passwords' | 'propose' | 'clock'>;

interface Reply {
  /** Default 200. */
  readonly status?: number;
  readonly document?: object;
  readonly list?: RecordList;
}

export class AuthApi {
  readonly #state: V2AuthState;
  readonly #admin: V2AuthAdmin;
  readonly #clusterId: string;
  readonly #defer: (run: () => void) => void;

  constructor(needs: AuthNeeds, state: V2AuthState) {
    this.#state = state;
    this.#defer = (run) => needs.clock.defer(run);
    this.#admin = new V2AuthAdmin(state, needs.passwords, (request) => write(needs, request));
    this.#clusterId = hex64(needs.clusterId);
  }

  /** `body` is undefined if it was too large. */
  async serve(call: V2Call, body: Buffer | undefined): Promise<void> {
    const { response } = call;
    try {
      const { status = 200, document, list } = await this.#reply(call, body);
      if (list !== undefined) return sendRecordList(response, list, this.#clusterId, this.#defer);
      sendJson(
        response,
        status,
        document === undefined ? '' : `${JSON.stringify(document)}\n`,
        this.#clusterId,
      );
    } catch (error) {
      if (error instanceof V2AuthError) sendMessage(response, error.status, error.message, this.#clusterId);
      else if (error instanceof EtcdError) sendRefusal(response, error);
      else throw error;
    }
  }

  async #reply(call: V2Call, body: Buffer | undefined): Promise<Reply> {
    const { service } = call.route;
    const { method } = call.request;
    const name = call.rest.slice(1).replace(/\/$/, '');
    if (name.includes('/')) badRequest('Invalid path');
    if (body === undefined) badRequest(`The request body exceeds ${maxJsonBytes} bytes.`);
    if (service === 'enable') {
      if (method === 'GET') return { document: { enabled: this.#state.enabled } };
      await (method === 'PUT' ? this.#admin.enable() : this.#admin.disable());
    } else if (service === 'users') {
      if (method === 'GET')
        return name === '' ? { list: this.#listUsers() } : { document: this.#getUser(name) };
      if (method === 'PUT') return this.#putUser(call, name, body.toString());
      await this.#admin.deleteUser(name);
    } else {
      if (method === 'GET')
        return name === '' ? { list: this.#listRoles() } : { document: this.#getRole(name) };
      if (method === 'PUT') return this.#putRole(call, name, body.toString());
      await this.#admin.deleteRole(name);
    }
    return {};
  }

  #listUsers(): RecordList {
    const names = this.#state.users.names();
    return { field: 'users', names, find: (name) => this.#state.user(name) && this.#getUser(name) };
  }

  /** Roles that no longer exist are left out. */
  #getUser(name: string): object {
    const user = this.#state.user(name) ?? notFound('User', name);
    const roles = (user.roles ?? []).flatMap((role) => this.#state.role(role) ?? []);
    return roles.length === 0 ? { user: name } : { user: name, roles };
  }

  #listRoles(): RecordList {
    const names = [ROOT, ...this.#state.roles.names()].sort(compareUtf8);
    return { field: 'roles', names, find: (name) => this.#state.role(name) };
  }

  #getRole(name: string): Role {
    return this.#state.role(name) ?? notFound('Role', name);
  }

  async #putUser(call: V2Call, name: string, body: string): Promise<Reply> {
    const given = parseUser(body) ?? badRequest('Invalid JSON in request body.');
    if (given.user !== name) badRequest('User JSON name does not match the name in the URL');
    const hasRoles = hasItems(given.roles);
    const isChange = hasItems(given.grant) || hasItems(given.revoke);
    if (hasRoles && isChange) badRequest('User JSON contains both roles and grant/revoke');
    call.target = {
      ...listed('grant', hasRoles ? given.roles : given.grant),
      ...listed('revoke', given.revoke),
      sets_password: given.password !== '',
    };
    const isNew = hasRoles || (!isChange && this.#state.user(name) === undefined);
    const { roles } = await (isNew ? this.#admin.addUser(given) : this.#admin.updateUser(given));
    // etcd responds with 200 to the creation of a user with roles.
    return { status: isNew && !hasRoles ? 201 : 200, document: { user: name, roles } };
  }

  async #putRole(call: V2Call, name: string, body: string): Promise<Reply> {
    const given = parseRole(body) ?? badRequest('Invalid JSON in request body.');
    if (given.role !== name) badRequest('Role JSON name does not match the name in the URL');
    const isChange = hasItems(patternsOf(given.grant)) || hasItems(patternsOf(given.revoke));
    call.target = {
      ...listedPatterns('grant', isChange ? given.grant : given.permissions),
      ...listedPatterns('revoke', given.revoke),
    };
    if (!isChange) return { status: 201, document: await this.#admin.addRole(given) };
    if (hasItems(patternsOf(given.permissions)))
      badRequest('Role JSON contains both permissions and grant/revoke');
    return { document: await this.#admin.updateRole(given) };
  }
}

function write(needs: AuthNeeds, request: Partial<V2Request>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    needs.propose(V2Request.create(request), {
      cancelled: false,
      done: (result) => resolve(result.kind === 'v2' && result.applied.error === undefined),
      failed: reject,
    });
  });
}

function badRequest(message: string): never {
  throw new V2AuthError(400, message);
}

function hasItems(list: List): list is readonly string[] {
  return list !== null && list.length > 0;
}

function listed(field: string, list: List): Record<string, string> {
  return hasItems(list) ? { [field]: list.join() } : {};
}

function listedPatterns(field: string, { kv }: Permissions): Record<string, string> {
  return { ...listed(`${field}_read`, kv.read), ...listed(`${field}_write`, kv.write) };
}
