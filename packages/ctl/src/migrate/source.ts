// Reads the v2 tree as a flat list of keys, each with the expiry that applies to it.
import { StringMap, StringSet } from '@quorate/base';
import { type V2Client, V2Error, type V2Node } from '@quorate/client';

/** Keys that expire with the same v2 node share this object, and later one lease. */
export interface Expiry {
  /** On the `performance.now` clock. */
  readonly deadlineMs: number;
}

export interface SourceKey {
  readonly value: Buffer;
  readonly expiry: Expiry | undefined;
}

export interface Source {
  /** By v2 path. */
  readonly keys: Map<string, SourceKey>;
  readonly emptyDirectories: Set<string>;
  readonly missingRoots: string[];
}

const KEY_NOT_FOUND = 100;

/** Whether a recursive read of `root` would list `path`. v2 never lists names that start with an underscore. */
export function isListedUnder(root: string, path: string): boolean {
  const base = root === '/' ? '' : root;
  return path === root || (path.startsWith(`${base}/`) && !path.includes('/_', base.length));
}

function earliest(
  inherited: Expiry | undefined,
  { ttl, expiration }: V2Node,
  nowMs: number,
): Expiry | undefined {
  if (expiration === undefined) return inherited;
  const deadlineMs = nowMs + 1000 * (ttl ?? 0);
  return inherited !== undefined && inherited.deadlineMs <= deadlineMs ? inherited : { deadlineMs };
}

function collect(source: Source, node: V2Node, inherited: Expiry | undefined, nowMs: number): void {
  const expiry = earliest(inherited, node, nowMs);
  if (node.dir !== true) source.keys.set(node.key, { value: Buffer.from(node.value ?? ''), expiry });
  else if (node.nodes === undefined && node.key !== '') source.emptyDirectories.add(node.key);
  for (const child of node.nodes ?? []) collect(source, child, expiry, nowMs);
}

/** One quorum read per root. `roots` are absolute paths without a final slash. */
export async function readSource(client: V2Client, roots: readonly string[]): Promise<Source> {
  const source: Source = { keys: new StringMap(), emptyDirectories: new StringSet(), missingRoots: [] };
  for (const root of roots) {
    try {
      let inherited: Expiry | undefined;
      for (let slash = root.indexOf('/', 1); slash !== -1; slash = root.indexOf('/', slash + 1)) {
        const { node } = await client.keys.get(root.slice(0, slash), { quorum: true });
        inherited = earliest(inherited, node, performance.now());
      }
      const nowMs = performance.now();
      const { node } = await client.keys.get(root, { recursive: true, sorted: true, quorum: true });
      collect(source, node, inherited, nowMs);
    } catch (error) {
      if (!(error instanceof V2Error) || error.errorCode !== KEY_NOT_FOUND) throw error;
      source.missingRoots.push(root);
    }
  }
  return source;
}
