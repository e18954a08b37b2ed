// Applies auth entries, and checks every other entry against the permissions in force at its position in the log.
import { assert, type EtcdError, emptyBytes, errors } from '@quorate/base';
import { AuthenticateResponse, type InternalAuthenticateRequest } from '@quorate/proto';
import type { ApplyRules } from '../../contracts/apply-rules.ts';
import type { AuthResult, Requester } from '../../contracts/member-api.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import { isValidRange } from '../auth/key-ranges.ts';
import { type LeaseKeys, type RuleSet, Rules } from '../auth/rules.ts';
import type { SimpleTokens } from '../auth/simple-tokens.ts';
import type { AuthApplier } from './applier.ts';
import type { EntryPasswords } from './entry-passwords.ts';
import type { LogOp } from './internal-op.ts';

export interface AuthApplyOptions {
  readonly store: AuthStore;
  /** Undefined on a member that uses JWTs. */
  readonly tokens: SimpleTokens | undefined;
  readonly passwords: EntryPasswords;
  readonly leaseKeys: LeaseKeys;
  /** The password and token rules for the current cluster version. */
  readonly ruleSet: () => RuleSet;
  /** The apply rules of the Go members' release. */
  readonly applyRules: () => ApplyRules;
  readonly kvRevision: () => number;
  readonly onChange: (op: LogOp) => void;
}

export class AuthApply implements AuthApplier {
  readonly #options: AuthApplyOptions;
  readonly #store: AuthStore;
  readonly #rules: Rules;

  constructor(options: AuthApplyOptions) {
    const { store, leaseKeys } = options;
    this.#options = options;
    this.#store = store;
    this.#rules = new Rules(store, leaseKeys, options.applyRules);
  }

  check(op: LogOp, requester: Requester | undefined): void {
    if (!this.#store.enabled) return;
    const denial = this.#denial(op, requester);
    if (denial !== undefined) throw denial;
  }

  apply(op: LogOp, index: number): AuthResult {
    const store = this.#store;
    const { enabled, revision } = store;
    let response = emptyBytes;
    if (op.kind === 'authenticate') response = this.#login(op.request, index);
    else this.#change(op, index);
    // Later entries are refused if their auth revision is old, so all members must advance it identically.
    assert(
      store.revision === revision || store.revision === revision + 1,
      'an entry advances the auth revision by at most one',
    );
    if (op.kind === 'authenticate' || op.kind === 'authEnable')
      assert(store.revision === revision, 'a login or AuthEnable keeps the auth revision');
    if (op.kind !== 'authEnable' && op.kind !== 'authDisable')
      assert(store.enabled === enabled, 'only AuthEnable and AuthDisable switch auth');
    if (store.enabled !== enabled || store.revision !== revision) this.#options.onChange(op);
    return { kind: 'auth', revision: this.#options.kvRevision(), response };
  }

  #denial(op: LogOp, who: Requester | undefined): EtcdError | undefined {
    const rules = this.#rules;
    switch (op.kind) {
      case 'put':
        return rules.put(who, op.request);
      case 'deleteRange':
        return rules.deleteRange(who, op.request);
      case 'txn':
        return rules.txn(who, op.request);
      case 'leaseRevoke':
        return rules.lease(who, op.request.ID, 'write');
      // Go members apply these regardless of who proposed them, so they can only be checked before the proposal.
      case 'compaction':
      case 'leaseGrant':
      case 'leaseCheckpoint':
      case 'alarm':
      case 'authenticate':
        return undefined;
      default:
        return rules.admin(who);
    }
  }

  #login({ name, simpleToken }: InternalAuthenticateRequest, index: number): Uint8Array {
    const store = this.#store;
    if (!store.enabled) throw errors.authNotEnabled;
    const user = store.findUser(name);
    if (user === undefined || user.options?.noPassword === true) throw errors.authFailed;
    // A Go member that uses JWTs sends no secret, and the index alone would be a guessable token.
    if (simpleToken === '') return emptyBytes;
    // Go members derive the same token. From 3.5 on they use the index of the entry before the login.
    const token = `${simpleToken}.${this.#options.ruleSet() === '3.4' ? index : index - 1}`;
    this.#options.tokens?.add(token, name, store.revision);
    return AuthenticateResponse.encode(AuthenticateResponse.create({ token }));
  }

  #change({ kind, request }: LogOp, index: number): void {
    const { store, tokens, passwords, applyRules } = this.#options;
    switch (kind) {
      case 'authEnable':
        store.enable();
        break;
      case 'authDisable':
        store.disable();
        tokens?.clear();
        break;
      case 'authUserAdd':
        store.addUser(
          request.name,
          request.options?.noPassword === true ? undefined : () => passwords.hashOf(request, index),
        );
        break;
      case 'authUserDelete':
        store.deleteUser(request.name);
        break;
      case 'authUserChangePassword':
        store.changePassword(request.name, () => passwords.hashOf(request, index));
        break;
      case 'authUserGrantRole':
        store.grantRole(request.user, request.role);
        break;
      case 'authUserRevokeRole':
        store.revokeRole(request.name, request.role);
        break;
      case 'authRoleAdd':
        store.addRole(request.name);
        break;
      case 'authRoleDelete':
        store.deleteRole(request.role);
        break;
      case 'authRoleGrantPermission':
        if (request.perm === undefined) throw errors.permissionNotGiven;
        if (applyRules().validatesGrants && !isValidRange(request.perm)) throw errors.invalidAuthManagement;
        store.grantPermission(request.name, request.perm);
        break;
      case 'authRoleRevokePermission':
        store.revokePermission(request.role, request);
        break;
      default:
      // Go members also log their queries, such as UserList. They have no effect.
    }
  }
}
