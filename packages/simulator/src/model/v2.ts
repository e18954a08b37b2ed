// /v2/keys on a flat list of nodes. A response consists of the HTTP status, the header X-Etcd-Index and the JSON body.
import type { V2Request } from '@quorate/proto';
import { type Expected, inAnyOrder, Refusal } from './expected.ts';
import { order, type State, type Step, type V2Change, type V2Node, type V2State } from './state.ts';

/** `path` is the client's, and empty for the root. A member turns `ttl` into `expiration`, which is what the model reads. */
export type V2Call = { [Name in keyof V2Request]: V2Request[Name] } & {
  ttl?: number;
  noValueOnSuccess?: boolean;
};

const ERRORS = {
  100: [404, 'Key not found'],
  101: [412, 'Compare failed'],
  102: [403, 'Not a file'],
  104: [400, 'Not a directory'],
  105: [412, 'Key already exists'],
  107: [400, 'Root is read only'],
  108: [403, 'Directory not empty'],
} as const;

function fail({ index }: V2State, errorCode: keyof typeof ERRORS, cause: string): never {
  const [status, message] = ERRORS[errorCode];
  throw new Refusal({ status, index, body: { errorCode, message, cause: cause || undefined, index } });
}

const isDirectory = (node: V2Node): boolean => node.value === undefined;
const isBelow = (key: string, directory: string): boolean =>
  key[directory.length] === '/' && key.startsWith(directory);
const parentOf = (key: string): string => key.slice(0, key.lastIndexOf('/'));
const find = (tree: V2State, key: string): V2Node | undefined => tree.nodes.find((node) => node.key === key);

/** The paths that would have to be created for a key to exist, from the top down. */
function missingPaths(tree: V2State, key: string): string[] {
  const missing: string[] = [];
  for (let path = key; ; path = parentOf(path)) {
    const node = find(tree, path);
    if (node !== undefined) return path === key || isDirectory(node) ? missing : fail(tree, 104, path);
    missing.unshift(path);
  }
}

function lookUp(tree: V2State, key: string): V2Node {
  return find(tree, key) ?? fail(tree, 100, missingPaths(tree, key)[0]!);
}

function view(node: V2Node): Expected {
  if (node.key === '') return { dir: true };
  return { ...node, dir: isDirectory(node) || undefined, expiration: node.expiration || undefined };
}

function listing(tree: V2State, node: V2Node, request: V2Call): Expected {
  const nodes = tree.nodes
    .filter(
      ({ key }) => isBelow(key, node.key) && parentOf(key) === node.key && !key.startsWith(`${node.key}/_`),
    )
    .sort((a, b) => order(a.key, b.key))
    .map((child) => (request.recursive ? listing(tree, child, request) : view(child)));
  return nodes.length === 0
    ? view(node)
    : { ...view(node), nodes: request.sorted ? nodes : inAnyOrder(nodes) };
}

const compares = ({ prevValue, prevIndex }: V2Call): boolean => prevValue !== '' || prevIndex !== 0;

function compare(tree: V2State, node: V2Node, { prevValue, prevIndex }: V2Call): void {
  if (isDirectory(node)) fail(tree, 102, node.key);
  const causes = [];
  if (prevValue !== '' && prevValue !== node.value) causes.push(`[${prevValue} != ${node.value}]`);
  if (prevIndex !== 0 && prevIndex !== node.modifiedIndex)
    causes.push(`[${prevIndex} != ${node.modifiedIndex}]`);
  if (causes.length > 0) fail(tree, 101, causes.join(' '));
}

function changed(
  tree: V2State,
  nodes: readonly V2Node[],
  change: Omit<V2Change, 'index' | 'previous'>,
): V2State {
  const index = tree.index + 1;
  return { index, nodes, lastChange: { ...change, index, previous: tree.lastChange } };
}

function create(tree: V2State, action: 'set' | 'create', key: string, request: V2Call): V2State {
  const isRefresh = action === 'set' && request.refresh === true;
  const old = isRefresh ? lookUp(tree, key) : find(tree, key);
  if (old && action === 'create') fail(tree, 105, key);
  if (old && isDirectory(old)) fail(tree, 102, key);
  const directory = (key: string): V2Node => ({
    key,
    value: undefined,
    createdIndex: tree.index + 1,
    modifiedIndex: tree.index + 1,
    expiration: 0n,
  });
  const parents = missingPaths(tree, key).slice(0, -1).map(directory);
  const value = isRefresh ? old?.value : request.val;
  const node = { ...directory(key), value: request.dir ? undefined : value, expiration: request.expiration };
  const event = { action, node: view(node), prevNode: old && view(old) };
  return changed(tree, [...tree.nodes.filter((one) => one !== old), ...parents, node], {
    key,
    event,
    isRefresh,
    removed: [],
  });
}

function update(tree: V2State, request: V2Call): V2State {
  const { path: key, val, expiration, refresh: isRefresh = false } = request;
  const old = lookUp(tree, key);
  if (compares(request) || val !== '') compare(tree, old, request);
  const value = isRefresh || isDirectory(old) ? old.value : val;
  const node = { ...old, value, expiration, modifiedIndex: tree.index + 1 };
  const event = {
    action: compares(request) ? 'compareAndSwap' : 'update',
    node: view(node),
    prevNode: view(old),
  };
  // A directory keeps its index, although the response shows a new one.
  const stored = isDirectory(old) ? { ...old, expiration } : node;
  return changed(tree, tree.nodes.with(tree.nodes.indexOf(old), stored), {
    key,
    event,
    isRefresh,
    removed: [],
  });
}

function remove(tree: V2State, action: string, old: V2Node): V2State {
  const { key, createdIndex } = old;
  const removed = tree.nodes.filter((node) => node === old || isBelow(node.key, key));
  const node = { key, createdIndex, modifiedIndex: tree.index + 1, dir: isDirectory(old) || undefined };
  const rest = tree.nodes.filter((one) => !removed.includes(one));
  return changed(tree, rest, {
    key,
    event: { action, node, prevNode: view(old) },
    isRefresh: false,
    removed,
  });
}

function write(tree: V2State, request: V2Call): V2State {
  const { method, path, prevExist, dir, recursive } = request;
  if (method === 'POST')
    return create(tree, 'create', `${path}/${String(tree.index + 1).padStart(20, '0')}`, request);
  if (method === 'DELETE' && compares(request)) {
    compare(tree, lookUp(tree, path), request);
    return remove(tree, 'compareAndDelete', lookUp(tree, path));
  }
  if (path === '') fail(tree, 107, '/');
  if (method === 'PUT') {
    if (prevExist === false) return create(tree, 'create', path, request);
    return prevExist || compares(request) ? update(tree, request) : create(tree, 'set', path, request);
  }
  const node = lookUp(tree, path);
  if (isDirectory(node) && !dir && !recursive) fail(tree, 102, path);
  if (!recursive && tree.nodes.some(({ key }) => isBelow(key, path))) fail(tree, 108, path);
  return remove(tree, 'delete', node);
}

function expire(tree: V2State, time: bigint): V2State {
  const [first] = tree.nodes
    .filter(({ expiration }) => expiration !== 0n && expiration <= time)
    .sort((a, b) => order(a.expiration, b.expiration) || a.createdIndex - b.createdIndex);
  return first === undefined ? tree : expire(remove(tree, 'expire', first), time);
}

/** @throws Refusal */
export function executeV2(state: State, request: V2Call): Step {
  const { method, path } = request;
  if (method === 'SYNC') return { state: { ...state, v2: expire(state.v2, request.time) }, response: {} };
  if (method === 'GET' || method === 'QGET') {
    const body = { action: 'get', node: listing(state.v2, lookUp(state.v2, path), request) };
    return { state, response: { status: 200, index: state.v2.index, body } };
  }
  const v2 = write(state.v2, request);
  const { event } = v2.lastChange!;
  const body = request.noValueOnSuccess && method !== 'DELETE' ? { action: event['action'] } : event;
  return {
    state: { ...state, v2 },
    response: { status: event['prevNode'] ? 200 : 201, index: v2.index, body },
  };
}

/** The events so far of a watch that began when the store was at `startIndex`. */
export function v2Events(
  tree: V2State,
  { path, recursive, since, stream }: V2Call,
  startIndex: number,
): Expected[] {
  const events: Expected[] = [];
  for (
    let change = tree.lastChange;
    change && change.index >= (since || startIndex + 1);
    change = change.previous
  ) {
    const { key, removed } = change;
    const isWithin = key === path || (recursive && isBelow(key, path));
    // Past events come from the event history, which neither skips hidden keys nor records what a deleted directory held.
    const matches =
      change.index <= startIndex
        ? isWithin || (removed.some(isDirectory) && path.startsWith(key))
        : (isWithin && !key.slice(path.length).includes('/_')) || removed.some((node) => node.key === path);
    if (matches && !change.isRefresh) events.unshift(change.event);
  }
  return stream ? events : events.slice(0, 1);
}
