// Draws v3 requests field by field from the proto definitions. Values are close to those of the current state, so that compares and
// filters go either way.
import {
  type AnyMessageType,
  Compare,
  type FieldInfo,
  type MessageValue,
  WatchRequest,
} from '@quorate/proto';
import type { Plain } from '../model/expected.ts';
import { COMPARE_TARGETS } from '../model/kv.ts';
import type { Call, V3Method } from '../model/model.ts';
import { contains, type State } from '../model/state.ts';
import { flatten, type Op } from '../model/validation.ts';
import type { Draw } from '../simulation/draw.ts';
import { methodNamed, toPlain } from './messages.ts';
import { drawValue, KEYS, PASSWORD, ROLES, type Scope, USERS } from './scope.ts';

const DATA_WEIGHTS = {
  Range: 12,
  RangeStream: 3,
  Put: 22,
  DeleteRange: 3,
  Txn: 40,
  Compact: 1,
  LeaseGrant: 5,
  LeaseRevoke: 2,
  LeaseKeepAlive: 2,
  LeaseTimeToLive: 4,
  LeaseLeases: 1,
};
const AUTH_WEIGHTS = {
  UserAdd: 1,
  UserDelete: 0.5,
  UserChangePassword: 0.5,
  UserGrantRole: 6,
  UserRevokeRole: 1,
  UserGet: 2,
  UserList: 1,
  RoleAdd: 1,
  RoleDelete: 0.5,
  RoleGrantPermission: 20,
  RoleRevokePermission: 4,
  RoleGet: 2,
  RoleList: 1,
  AuthStatus: 1,
};
const OPERATION_WEIGHTS = { requestRange: 3, requestPut: 4, requestDeleteRange: 1, requestTxn: 1.5 };
const WATCH_WEIGHTS = { createRequest: 3, cancelRequest: 1, progressRequest: 1 };
/** High enough not to collide with the lease IDs of the simulator's other clients, which count from 1. */
const FIRST_LEASE = 2n ** 32n;
const LEASES = [FIRST_LEASE, 2n ** 63n - 2n, 2n ** 63n - 1n, -5n];
const MAX_DEPTH = 5;

export class V3Requests {
  readonly #draw: Draw;
  readonly #state: State;
  readonly #scope: Scope;
  readonly #user: string;

  constructor(draw: Draw, state: State, scope: Scope, user: string) {
    this.#draw = draw;
    this.#state = state;
    this.#scope = scope;
    this.#user = user;
  }

  /** A call of the KV or Lease service. */
  data(): Call<V3Method> {
    const call = this.#call(this.#draw.weighted(DATA_WEIGHTS)!);
    if (call.method === 'RangeStream') {
      // Sort by key, because Go etcd sorts each chunk separately. Go etcd and Quorate both refuse other sort orders and
      // filters, so usually drop the filters too. Otherwise most requests would be refused.
      const unfiltered = { minModRevision: 0, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 };
      Object.assign(call.request, { sortTarget: 0 }, this.#draw.chance(0.7) && unfiltered);
    }
    const ops = call.method === 'Txn' ? flatten({ requestTxn: call.request } as Op) : [];
    // Go etcd crashes if a put has `ignoreValue` or `ignoreLease` for a key that its txn has deleted, so clear both.
    if (ops.some(({ requestDeleteRange }) => requestDeleteRange?.rangeEnd === '\0'))
      for (const { requestPut = {} } of ops)
        Object.assign(requestPut, { ignoreValue: false, ignoreLease: false });
    return call;
  }

  /** A call of the Auth service. A missing user or role is soon added. */
  auth(): Call<V3Method> {
    const { users, roles } = this.#state.auth;
    const weights = { ...AUTH_WEIGHTS };
    if (USERS.some((user) => !users.has(user))) weights.UserAdd = 40;
    if (ROLES.some((role) => !roles.has(role))) weights.RoleAdd = 40;
    if (USERS.some((user) => users.get(user)?.length === 0)) weights.UserGrantRole = 30;
    const call = this.#call(this.#draw.weighted(weights)!);
    const { name, role = name, perm = call.request } = call.request;
    if (
      call.method === 'RoleGrantPermission' ||
      (call.method === 'RoleRevokePermission' && this.#draw.chance(0.8))
    ) {
      // A role has one range for each first key, because Quorate deliberately differs from etcd if it has several.
      const at = this.#draw.whole(0, KEYS.length - 1);
      const length = [0, 2, 6, 1, 4][(at + 2 * ROLES.indexOf(role as string)) % 5]!;
      Object.assign(perm as object, {
        key: KEYS[at],
        rangeEnd: length === 0 ? '' : (KEYS[at + length] ?? '\0'),
      });
    }
    return call;
  }

  /** A txn with one compare and no operation. It costs little, and no other compare or error can mask its result. */
  compare(): Call<V3Method> {
    return {
      method: 'Txn',
      request: { compare: [this.#message(Compare, 0)], success: [], failure: [] },
      user: this.#user,
    };
  }

  watch(): Plain<WatchRequest> {
    return this.#message(WatchRequest, 0) as never;
  }

  #call(method: V3Method): Call<V3Method> {
    return { method, request: this.#message(methodNamed(method).request, 0), user: this.#user };
  }

  #message(type: AnyMessageType, depth: number): MessageValue {
    const draw = this.#draw;
    const message = toPlain(type.create()) as MessageValue;
    let alternative: string | undefined;
    // The alternatives come last, because the operand of a compare depends on its range.
    for (const field of type.fields.toSorted((a, b) => Number(Boolean(a.oneof)) - Number(Boolean(b.oneof)))) {
      if (field.oneof !== undefined) alternative ??= this.#alternative(field.oneof, message, depth);
      if ((field.oneof !== undefined && field.property !== alternative) || field.name === 'options') continue;
      const item = (): unknown =>
        field.message
          ? this.#message(field.message(), depth + 1)
          : this.#scalar(type.typeName, field, message);
      const lengths =
        this.#user === 'root' && field.name === 'success' ? [0, 1, 2, 2, 3] : [0, 0, 1, 1, 1, 1, 2];
      message[field.property] = field.repeated
        ? Array.from({ length: draw.pick(lengths) }, item)
        : (item() ?? message[field.property]);
    }
    if (message['ignoreValue'] && draw.chance(0.95)) message['value'] = '';
    if (message['ignoreLease'] && draw.chance(0.95)) message['lease'] = 0n;
    return message;
  }

  #alternative(oneof: string, message: MessageValue, depth: number): string | undefined {
    const draw = this.#draw;
    if (oneof === 'request_union') return draw.weighted(WATCH_WEIGHTS);
    if (oneof === 'request')
      return draw.weighted(depth < MAX_DEPTH ? OPERATION_WEIGHTS : { ...OPERATION_WEIGHTS, requestTxn: 0 });
    return draw.chance(0.9) ? COMPARE_TARGETS[message['target'] as number] : draw.pick(COMPARE_TARGETS);
  }

  /** Undefined leaves the field unset. */
  #scalar(typeName: string, field: FieldInfo, message: MessageValue): unknown {
    const draw = this.#draw;
    const { name } = field;
    if (field.enum !== undefined) return draw.pick(Object.values(field.enum.values));
    if (field.kind === 'bool') return draw.chance(/^ignore_|_only$/.test(name) ? 0.2 : 0.4);
    if (field.oneof !== undefined) return this.#operand(field.property as never, message);
    if (/^(min|max)_/.test(name))
      return draw.chance(0.15)
        ? this.#operand(name.includes('mod') ? 'modRevision' : 'createRevision', message)
        : 0;
    switch (name) {
      case 'key':
        if (draw.chance(0.005)) return '';
        return !this.#scope.isShared && draw.chance(0.05) ? '\0' : this.#key();
      case 'range_end':
        return draw.chance(typeName.includes('Delete') ? 0.75 : 0.35)
          ? ''
          : this.#rangeEnd(message['key'] as string);
      case 'value':
        return drawValue(draw, this.#scope).toString('latin1');
      case 'revision':
      case 'start_revision':
        return typeName.includes('Compaction') || draw.chance(0.3) ? this.#revision() : 0;
      case 'limit':
        return draw.pick([0, 0, 0, 1, 2, 3, 10, -1]);
      case 'lease':
        return draw.chance(0.6) ? this.#lease() : 0n;
      case 'ID':
        return typeName.includes('Grant')
          ? draw.pick(this.#leases.length < 5 ? [0n, ...LEASES] : LEASES)
          : this.#lease();
      case 'TTL':
        return draw.chance(0.03) ? 9_000_000_001 : draw.pick(this.#scope.ttls);
      case 'watch_id':
        return typeName.includes('Cancel') || draw.chance(0.3) ? draw.whole(0, 4) : 0;
      case 'name':
      case 'user':
      case 'role':
        return draw.pick(name === 'role' || typeName.includes('AuthRole') ? ROLES : USERS);
      default:
        return name === 'password' ? PASSWORD : undefined;
    }
  }

  /** Often a key that the user has a permission for, or that exists. */
  #key(): string {
    const { auth, keys } = this.#state;
    const grants = (auth.users.get(this.#user) ?? []).flatMap((role) => auth.roles.get(role) ?? []);
    const preferred = grants.length > 0 ? grants : keys.kvs.slice(-KEYS.length);
    const likely = KEYS.filter((key) => preferred.some((range) => contains(range, key)));
    return this.#draw.pick(likely.length > 0 && this.#draw.chance(0.6) ? likely : KEYS);
  }

  /** Only root asks for an empty range, because etcd does not define who may read one. */
  #rangeEnd(key: string): string {
    const mayBeEmpty = this.#user === 'root' && this.#draw.chance(0.1);
    return this.#draw.pick(['\0', '\0', ...KEYS.filter((end) => mayBeEmpty || end > (key || '\0'))]);
  }

  /** The value that a key of the range has, or one next to it. */
  #operand(target: (typeof COMPARE_TARGETS)[number], range: MessageValue): unknown {
    const draw = this.#draw;
    const kvs = this.#state.keys.kvs.filter(({ key }) => contains(range as never, key));
    const kv = kvs.length > 0 ? draw.pick(kvs) : undefined;
    const offset = draw.pick([-1, 0, 0, 0, 1]);
    if (target === 'lease') return offset === 0 ? (kv?.lease ?? 0n) : this.#lease();
    if (target !== 'value') return (kv?.[target] ?? 0) + offset;
    const value = kv?.value ?? '';
    return `${value}\0`.slice(0, value.length + offset);
  }

  #revision(): number {
    const draw = this.#draw;
    const { keys, compacted } = this.#state;
    const recent = Math.max(compacted, 1, keys.revision - draw.whole(0, 30));
    const edge = draw.pick([keys.revision, Math.max(compacted, keys.revision - 200)]) + draw.whole(-1, 1);
    if (this.#user === 'root' && draw.chance(0.03)) return -1;
    return draw.chance(0.6) ? recent : Math.max(0, edge);
  }

  get #leases(): bigint[] {
    return [...this.#state.leases.keys()].filter((id) => id < 0n || id >= FIRST_LEASE);
  }

  #lease(): bigint {
    const leases = this.#leases;
    if (this.#draw.chance(0.08)) return this.#draw.pick(LEASES);
    return leases.length > 0 ? this.#draw.pick(leases) : 0n;
  }
}
