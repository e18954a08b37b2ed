/** What the client must know about each unary RPC, one row each. The compiler rejects an RPC without a row. */
import { AlarmAction, type MethodInfo, type PutRequest, services, type TxnRequest } from '@quorate/proto';

interface Row<Request> {
  /** The request changes nothing, so it is safe to retry, and its failure never has an unknown outcome. */
  readonly readOnly: boolean | ((request: Request) => boolean);
}

type Services = Pick<typeof services, 'KV' | 'Lease' | 'Cluster' | 'Maintenance' | 'Auth'>;
type Streams = 'RangeStream' | 'LeaseKeepAlive' | 'Snapshot';
type Table = {
  readonly [Service in keyof Services]: {
    readonly [Name in Exclude<keyof Services[Service], Streams>]: Services[Service][Name] extends MethodInfo<
      infer Request,
      infer _Response
    >
      ? Row<Request>
      : never;
  };
};

const read = { readOnly: true };
const write = { readOnly: false };

const TABLE: Table = {
  KV: { Range: read, Put: write, DeleteRange: write, Txn: { readOnly: onlyReads }, Compact: write },
  Lease: { LeaseGrant: write, LeaseRevoke: write, LeaseTimeToLive: read, LeaseLeases: read },
  Cluster: {
    MemberList: read,
    MemberAdd: write,
    MemberRemove: write,
    MemberUpdate: write,
    MemberPromote: write,
  },
  Maintenance: {
    Alarm: { readOnly: ({ action }) => action === AlarmAction.GET },
    Status: read,
    Hash: read,
    HashKV: read,
    Defragment: write,
    MoveLeader: write,
    Downgrade: write,
  },
  Auth: {
    AuthStatus: read,
    AuthEnable: write,
    AuthDisable: write,
    Authenticate: write,
    UserGet: read,
    UserList: read,
    UserAdd: write,
    UserDelete: write,
    UserChangePassword: write,
    UserGrantRole: write,
    UserRevokeRole: write,
    RoleGet: read,
    RoleList: read,
    RoleAdd: write,
    RoleDelete: write,
    RoleGrantPermission: write,
    RoleRevokePermission: write,
  },
};

const ROWS = new Map(
  Object.entries(TABLE).flatMap(([service, rows]) => {
    const methods: Readonly<Record<string, { readonly path: string }>> = services[service as keyof Services];
    return Object.entries(rows).map(([name, row]) => [methods[name]?.path, row] as const);
  }),
);

export function isReadOnly<Request, Response>(
  method: MethodInfo<Request, Response>,
  request: Request,
): boolean {
  const { readOnly } = (ROWS.get(method.path) ?? write) as Row<Request>;
  return typeof readOnly === 'boolean' ? readOnly : readOnly(request);
}

function onlyReads(txn: TxnRequest): boolean {
  return [...txn.success, ...txn.failure].every(
    (op) => op.requestRange !== undefined || (op.requestTxn !== undefined && onlyReads(op.requestTxn)),
  );
}

/** Whether the response to a write can contain stored values. */
export function asksForValues({ prevKv, success, failure }: Partial<PutRequest & TxnRequest>): boolean {
  return (
    prevKv === true ||
    [...(success ?? []), ...(failure ?? [])].some(
      (op) =>
        op.requestRange !== undefined ||
        asksForValues(op.requestPut ?? op.requestDeleteRange ?? op.requestTxn ?? {}),
    )
  );
}
