// Users who are created, log in, read and write on any member, and lose their access in one of several ways, while faults go on.
// Every tenant has its own user, role and key, and no grant is retried, so nothing can restore a revoked permission.

import { EtcdError, emptyBytes, errors } from '@quorate/base';
import { AuthenticateResponse, PermissionType, services } from '@quorate/proto';
import type { ApplyResult, Member, RaftOp } from '@quorate/server/internal';
import { RevocationChecker } from './checkers/revocation.ts';
import { Draw } from './draw.ts';
import { afterActivity } from './phases.ts';
import { bytes, op, put, putAll, range } from './requests.ts';
import { PASSWORD, SimClient } from './sim-client.ts';
import type { SimNode } from './sim-node.ts';
import { hashOf } from './sim-platform.ts';
import type { World } from './world.ts';

const { KV } = services;
const TIMEOUT_MS = 3000;
const REQUESTS_PER_TENANT = 30;
const REQUEST_MEAN_MS = 40;
const PASSWORD_FIELDS = { password: '', hashedPassword: btoa(hashOf(PASSWORD)) };
/** A new password needs another hash, because a member that installs a snapshot detects the change by comparing hashes. */
const NEW_PASSWORD_FIELDS = { password: '', hashedPassword: btoa(hashOf(PASSWORD.toUpperCase())) };

/** The result of a request; undefined if the member was down or did not respond in time. */
type Outcome<Result> = Result | EtcdError | undefined;

export class Tenants {
  readonly #world: World;
  #nextTenant = 0;
  #stopped = false;

  constructor(world: World) {
    this.#world = world;
  }

  start(): void {
    const { seed, settings } = this.#world;
    for (let lane = 0; lane < settings.tenants; lane++) void this.#run(new Draw(seed, 'tenants', lane));
  }

  stop(): void {
    this.#stopped = true;
  }

  async #run(draw: Draw): Promise<void> {
    let isEnabled = false;
    while (!this.#stopped) {
      await this.#pause(draw.exponential(500));
      if (isEnabled) await this.#serveTenant(`tenant${this.#nextTenant++}`, draw);
      else {
        await this.#administer(
          op('authUserAdd', { name: 'root', options: undefined, ...PASSWORD_FIELDS }),
          draw,
        );
        await this.#administer(op('authUserGrantRole', { user: 'root', role: 'root' }), draw);
        isEnabled = (await this.#administer(op('authEnable', {}), draw)) !== undefined;
      }
    }
  }

  async #serveTenant(name: string, draw: Draw): Promise<void> {
    const keys = { key: bytes(name), rangeEnd: emptyBytes };
    let last: ApplyResult | undefined;
    for (const step of [
      op('authUserAdd', { name, options: undefined, ...PASSWORD_FIELDS }),
      op('authRoleAdd', { name }),
      op('authRoleGrantPermission', { name, perm: { permType: PermissionType.READWRITE, ...keys } }),
      op('authUserGrantRole', { user: name, role: name }),
      op('authenticate', { name, password: '', simpleToken: 'simulatedxtokens' }),
    ]) {
      last = await this.#administer(step, draw);
      if (last === undefined) return;
    }
    if (last?.kind !== 'auth') return;
    const { token } = AuthenticateResponse.decode(last.response);
    const revocation = draw.pick([
      op('authRoleRevokePermission', { role: name, ...keys }),
      op('authUserRevokeRole', { name, role: name }),
      op('authRoleDelete', { role: name }),
      op('authUserDelete', { name }),
      op('authUserChangePassword', { name, ...NEW_PASSWORD_FIELDS }),
    ]);
    const checker = new RevocationChecker(`${name} (${revocation.kind})`, this.#world.report);
    for (let number = 0; number < REQUESTS_PER_TENANT && !this.#stopped; number++) {
      if (number === REQUESTS_PER_TENANT / 2) {
        void this.#administer(revocation, draw).then((result) => {
          if (result !== undefined) checker.revoked(result.revision);
        });
      }
      void this.#request(name, `${name}.${number}`, token, checker, draw);
      await this.#pause(draw.exponential(REQUEST_MEAN_MS));
    }
  }

  async #request(
    key: string,
    value: string,
    token: string,
    checker: RevocationChecker,
    draw: Draw,
  ): Promise<void> {
    const kind = draw.pick(['read', 'read', 'put', 'txn', 'dispatched put'] as const);
    const sentAfterRevocation = checker.isRevoked;
    const outcome = await this.#send<number>(draw, async (member, respond, node) => {
      const client = new SimClient(this.#world, value, { retries: 'never', credentials: { token } });
      if (kind === 'read')
        return client.request(KV.Range, range(key), {
          node,
          respond: (outcome) => respond(outcome instanceof EtcdError ? outcome : 0),
        });
      if (kind === 'dispatched put')
        return client.request(KV.Put, put(key, value), {
          node,
          respond: (outcome) => respond(outcome instanceof EtcdError ? outcome : outcome.header?.revision),
        });
      // The other writes skip the dispatcher's check, so that the one at apply has to hold alone.
      const who = await member.auth.identify(token, undefined);
      if (who instanceof EtcdError) return respond(who);
      const write = kind === 'put' ? op('put', put(key, value)) : op('txn', putAll([[key, value]]));
      return member.propose(
        { ...write, requester: member.auth.current(who) },
        { cancelled: false, failed: respond, done: ({ revision }) => respond(revision) },
      );
    });
    if (outcome === undefined) return;
    if (outcome instanceof EtcdError) {
      if (outcome === errors.permissionDenied) this.#world.count('tenant request denied');
      return;
    }
    this.#world.count('tenant request permitted');
    checker.succeeded({ sentAfterRevocation, writeRevision: outcome });
  }

  /** Undefined unless the change was acknowledged. */
  async #administer(change: RaftOp, draw: Draw): Promise<ApplyResult | undefined> {
    const outcome = await this.#send<ApplyResult>(draw, (member, respond) =>
      member.propose(
        { ...change, requester: member.auth.asRoot() },
        { cancelled: false, done: respond, failed: respond },
      ),
    );
    const result = outcome instanceof EtcdError ? undefined : outcome;
    this.#world.trace('admin', `${change.kind}: ${result === undefined ? 'not acknowledged' : 'ok'}`);
    return result;
  }

  #send<Result>(
    draw: Draw,
    arrive: (member: Member, respond: (outcome: Outcome<Result>) => void, node: SimNode) => unknown,
  ): Promise<Outcome<Result>> {
    const node = draw.pick(this.#world.nodes);
    if (this.#stopped || !node.isUp) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const { life } = node;
      this.#world.after(TIMEOUT_MS, () => resolve(undefined));
      this.#world.onNode(node, () => {
        if (node.member === undefined) return;
        arrive(
          node.member,
          (outcome) => {
            if (node.life === life && !node.disk.crashed) resolve(outcome);
          },
          node,
        );
      });
    });
  }

  #pause(busyMs: number): Promise<void> {
    const { scheduler, settings } = this.#world;
    return new Promise((resolve) =>
      scheduler.at(afterActivity(settings, scheduler.nowMs, busyMs), undefined, resolve),
    );
  }
}
