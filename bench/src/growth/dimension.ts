// The building blocks of the `growth` section: dimensions that grow, and the requests that are measured along each.
import type { MethodInfo } from '@quorate/proto';
import type { Client, FrontEnd } from './client.ts';

export type Action = (client: Client, size: number) => Promise<unknown>;

export interface CaseOptions {
  /** Tells the cases of one method apart. */
  readonly variant?: string;
  /** These run around each measurement, so that a case depends on no other. */
  readonly before?: Action;
  readonly after?: Action;
  /** The error with which the request must fail. */
  readonly refusal?: RegExp;
}

export interface Case extends CaseOptions {
  /** Such as `KV/Range` or `GET /v2/keys/*`. */
  readonly method: string;
  readonly frontEnds: readonly FrontEnd[];
  readonly run: Action;
}

export interface Dimension {
  readonly name: string;
  /** The usual large size. */
  readonly size: number;
  readonly setUp?: Action;
  readonly cases: readonly Case[];
}

export function nameOf({ path }: { readonly path: string }): string {
  return path.slice(path.lastIndexOf('.') + 1);
}

/** A case for every front end that serves the method. */
export function scenario<In, Out>(method: MethodInfo<In, Out>, run: Action, options: CaseOptions = {}): Case {
  const frontEnds: FrontEnd[] = method.http.length === 0 ? ['gRPC'] : ['gRPC', 'JSON', 'WebSocket'];
  return { method: nameOf(method), frontEnds, run, ...options };
}

/** A case of one request. */
export function call<In, Out>(
  method: MethodInfo<In, Out>,
  fields: NoInfer<Partial<In> | ((size: number) => Partial<In>)> = {},
  options: CaseOptions = {},
): Case {
  return scenario(
    method,
    (client, size) => client.call(method, typeof fields === 'function' ? fields(size) : fields),
    options,
  );
}

export function send<In, Out>(method: MethodInfo<In, Out>, fields: NoInfer<Partial<In>> = {}): Action {
  return (client) => client.grpc(method, fields);
}

export function inOrder(...actions: Action[]): Action {
  return async (client, size) => {
    for (const action of actions) await action(client, size);
  };
}

export function listOf<T>(length: number, itemOf: (n: number) => T): T[] {
  return Array.from({ length }, (_, n) => itemOf(n));
}
