// The clients' v2 requests, and what each response means for the linearizability check.
import type { ApplyResult, V2Result } from '@quorate/server/internal';
import type { ClientCall, ClientCalls } from './client-calls.ts';
import type { Draw } from './draw.ts';
import type { Operation } from './history.ts';
import { op, v2 } from './requests.ts';
import type { OperationKind } from './settings.ts';
import type { World } from './world.ts';

export class V2Client {
  readonly #world: World;
  readonly #calls: ClientCalls;
  /** Last value known of a v2 key. */
  readonly #v2Known = new Map<string, string>();
  /** The values of the acknowledged v2 POST requests, which create in-order keys. */
  readonly posted: string[] = [];

  constructor(world: World, calls: ClientCalls) {
    this.#world = world;
    this.#calls = calls;
  }

  /** v2 requests enter at the member, because their dispatcher is part of the HTTP handler. */
  #proposeV2(
    asked: ClientCall,
    request: ReturnType<typeof v2>,
    draw: Draw,
    done: (result: ApplyResult) => void,
  ) {
    this.#calls.deliver(asked, draw, (member) => {
      const life = asked.node.life;
      member.propose(
        { ...op('v2', request), requester: member.auth.asRoot() },
        {
          get cancelled() {
            return asked.operation.outcome !== 'pending';
          },
          done: (result) => {
            if (this.#calls.isAlive(asked, life)) done(result);
          },
          failed: (error) => {
            if (this.#calls.isAlive(asked, life)) this.#calls.fail(asked, error);
          },
        },
      );
    });
  }

  send(kind: OperationKind, path: string, value: string, begin: (text: string) => ClientCall, draw: Draw) {
    const key = `v2${path}`;
    const known = this.#v2Known.get(key);
    const run = (
      asked: ClientCall,
      request: ReturnType<typeof v2>,
      judge: (answer: V2Result['applied']) => void,
    ): void =>
      this.#proposeV2(asked, request, draw, (result) => {
        if (result.kind !== 'v2') return this.#wrongKind(asked, result);
        const { event, error } = result.applied;
        const node = event?.node;
        if (node !== undefined && node.value !== undefined && node.key === `/1${path}`)
          this.#v2Known.set(key, node.value);
        judge(result.applied);
        asked.settle(
          'ok',
          error === undefined
            ? `${event?.action} index ${event?.etcdIndex} ${node?.value?.slice(0, 12)}`
            : error.message,
        );
      });
    const expectOnly = (asked: ClientCall, code: number | undefined, ...allowed: number[]): void => {
      if (code !== undefined && !allowed.includes(code))
        this.#world.report(
          'v2',
          `#${asked.operation.number} ${asked.operation.text} was answered with error ${code}`,
        );
    };
    switch (kind) {
      case 'v2Get': {
        const asked = begin(`v2 get ${path}`);
        const register: Operation['registers'][number] = { key, kind: 'read' };
        asked.operation.registers.push(register);
        return run(asked, v2('QGET', path, { quorum: true }), ({ event, error }) => {
          expectOnly(asked, error?.errorCode, 100);
          register.result = { ok: true, seen: event?.node.value };
        });
      }
      case 'v2Delete': {
        const asked = begin(`v2 delete ${path}`);
        const register: Operation['registers'][number] = { key, kind: 'remove' };
        asked.operation.registers.push(register);
        return run(asked, v2('DELETE', path), ({ error }) => {
          expectOnly(asked, error?.errorCode, 100);
          register.result = { ok: error === undefined };
        });
      }
      case 'v2Swap': {
        if (known === undefined) return;
        const asked = begin(`v2 swap ${path} ${known.slice(0, 12)} for ${value.slice(0, 12)}`);
        const register: Operation['registers'][number] = { key, kind: 'swap', value, expected: known };
        asked.operation.registers.push(register);
        return run(asked, v2('PUT', path, { val: value, prevValue: known }), ({ error }) => {
          expectOnly(asked, error?.errorCode, 100, 101);
          register.result =
            error?.errorCode === 100 ? { ok: false, seen: undefined } : { ok: error === undefined };
        });
      }
      case 'v2Create': {
        const asked = begin(`v2 create ${path}=${value.slice(0, 12)}`);
        const register: Operation['registers'][number] = { key, kind: 'create', value };
        asked.operation.registers.push(register);
        return run(asked, v2('PUT', path, { val: value, prevExist: false }), ({ error }) => {
          expectOnly(asked, error?.errorCode, 105);
          register.result = { ok: error === undefined };
        });
      }
      case 'v2Post': {
        const asked = begin(`v2 post ${value.slice(0, 12)}`);
        return run(asked, v2('POST', '/queue', { val: value }), ({ error }) => {
          expectOnly(asked, error?.errorCode);
          this.posted.push(value);
        });
      }
      case 'v2Ttl': {
        const asked = begin(`v2 put with ttl`);
        const expiration =
          BigInt(Math.floor(asked.node.clock.wallMs()) + draw.whole(1000, 8000)) * 1_000_000n;
        return run(asked, v2('PUT', `/ttl/k${draw.whole(0, 5)}`, { val: value, expiration }), ({ error }) =>
          expectOnly(asked, error?.errorCode),
        );
      }
      default: {
        const asked = begin(`v2 put ${path}=${value.slice(0, 12)}`);
        asked.operation.registers.push({ key, kind: 'write', value, result: { ok: true } });
        return run(asked, v2('PUT', path, { val: value }), ({ error }) =>
          expectOnly(asked, error?.errorCode),
        );
      }
    }
  }

  #wrongKind(asked: ClientCall, result: ApplyResult): void {
    this.#world.report(
      'answer',
      `#${asked.operation.number} ${asked.operation.text} was answered with a ${result.kind}`,
    );
  }
}
