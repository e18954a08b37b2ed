// Extracts what a v3 request acts on. Fields are picked one by one, so that no value or password comes along.
import { hex64 } from '@quorate/base';
import type { AuthRoleGrantPermissionRequest, LeaderKey, TxnRequest } from '@quorate/proto';
import type { KeyRange, Subject, TxnOperation } from './completion.ts';

export function range({ key, rangeEnd }: KeyRange): KeyRange {
  return rangeEnd === undefined || rangeEnd.length === 0 ? { key } : { key, rangeEnd };
}

export function txn(request: TxnRequest): Subject {
  const operations: TxnOperation[] = [];
  collectOperations(request, '', operations);
  return { operations };
}

function collectOperations(request: TxnRequest, parent: string, found: TxnOperation[]): void {
  const add = (op: TxnOperation['op'], branch: string, keys: KeyRange | undefined): void => {
    if (keys !== undefined) found.push({ op, branch, ...range(keys) });
  };
  for (const compare of request.compare) add('compare', parent, compare);
  for (const side of ['success', 'failure'] as const) {
    const branch = parent === '' ? side : `${parent}.${side}`;
    for (const op of request[side]) {
      add('range', branch, op.requestRange);
      add('put', branch, op.requestPut);
      add('delete', branch, op.requestDeleteRange);
      if (op.requestTxn !== undefined) collectOperations(op.requestTxn, branch, found);
    }
  }
}

export function lease({ ID }: { readonly ID: bigint }): Subject {
  return ID === 0n ? {} : { target: { lease: hex64(BigInt.asUintN(64, ID)) } };
}

export function member({ ID }: { readonly ID: bigint }): Subject {
  return { target: { member: hex64(ID) } };
}

export function user({ name }: { readonly name: string }): Subject {
  return { target: { user: name } };
}

export function role(request: { readonly role: string }): Subject {
  return { target: { role: request.role } };
}

export function grant({ name, perm }: AuthRoleGrantPermissionRequest): Subject {
  if (perm === undefined) return role({ role: name });
  const permission = ['read', 'write', 'readwrite'][perm.permType] ?? perm.permType;
  return { ...range(perm), target: { role: name, permission } };
}

/** A lock or an election. */
export function named({ name }: { readonly name: Uint8Array }): Subject {
  return { key: name };
}

export function leaderKey({ leader }: { readonly leader?: LeaderKey | undefined }): Subject {
  return leader === undefined ? {} : { key: leader.key };
}

/** The name of a protobuf enum value, or the number if it has none. */
export function enumName(names: Readonly<Record<string, number>>, value: number): string | number {
  return Object.keys(names).find((name) => names[name] === value) ?? value;
}
