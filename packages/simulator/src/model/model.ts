// A naive model of etcd's APIs: a pure function from a state and a request to the next state and the whole response. This folder
// imports nothing from the product but the types of messages.
import type { MethodInfo, services } from '@quorate/proto';
import { AUTH } from './auth.ts';
import { type Expected, header, type Plain, Refusal, refuse } from './expected.ts';
import { requireRevision, Transaction } from './kv.ts';
import { LEASES } from './leases.ts';
import { type Caller, Permissions } from './permissions.ts';
import type { State, Step } from './state.ts';
import { executeV2 } from './v2.ts';
import { needsSpace, type Op, validate, validateStream } from './validation.ts';

type Services = typeof services;

/** One handler for each RPC of a service. A handler's response lacks the header. @throws Refusal */
export type Handlers<Service extends keyof Services> = {
  readonly [Name in keyof Services[Service]]: Services[Service][Name] extends MethodInfo<
    infer Request,
    infer _
  >
    ? (state: State, request: Plain<Request>, caller: Permissions) => Step
    : never;
};

function transact(
  state: State,
  op: Op,
  caller: Permissions,
  run: (transaction: Transaction) => Expected,
): Step {
  validate(op);
  caller.requireOp(op);
  if (state.isFull && needsSpace(op)) refuse('ResourceExhausted', 'mvcc: database space exceeded');
  const transaction = new Transaction(state);
  const response = run(transaction);
  return { state: transaction.state, response };
}

const KV: Handlers<'KV'> = {
  Range: (state, request, caller) =>
    transact(state, { requestRange: request }, caller, (keys) => keys.range(request)),
  Put: (state, request, caller) =>
    transact(state, { requestPut: request }, caller, (keys) => keys.put(request)),
  DeleteRange: (state, request, caller) =>
    transact(state, { requestDeleteRange: request }, caller, (keys) => keys.deleteRange(request)),
  Txn: (state, request, caller) =>
    transact(state, { requestTxn: request }, caller, (keys) => keys.txn(request)),
  /** The response is that of all chunks, merged. */
  RangeStream(state, request, caller) {
    validateStream(request);
    return KV.Range(state, request, caller);
  },
  Compact(state, { revision }, caller) {
    caller.requireRoot();
    requireRevision(revision, state.compacted + 1, state.keys.revision);
    return { state: { ...state, compacted: revision }, response: {} };
  },
};

const HANDLERS = { ...KV, ...LEASES, ...AUTH };

export type V3Method = keyof typeof HANDLERS;

export interface Call<Method = V3Method | 'v2'> extends Caller {
  readonly method: Method;
  /** A plain message of the method's request type. */
  readonly request: Readonly<Record<string, unknown>>;
}

export function execute(before: State, call: Call): Step {
  try {
    if (call.method === 'v2') return executeV2(before, call.request as never);
    const { state, response } = HANDLERS[call.method](
      before,
      call.request as never,
      new Permissions(before, call),
    );
    return { state, response: { ...response, header: header(state.keys.revision) } };
  } catch (thrown) {
    if (thrown instanceof Refusal) return { state: before, response: thrown.response };
    throw thrown;
  }
}
