// All targets, by name.
import type { FuzzTarget } from '../target.ts';

/** Which files hold the targets whose names begin with a word. The slowest is first, so that a campaign does not end with it alone. */
const FILES: Readonly<Record<string, readonly string[]>> = {
  member: ['member'],
  hpack: ['hpack'],
  h2: ['h2'],
  grpc: ['grpc'],
  http1: ['http1'],
  proto: ['proto'],
  json: ['json'],
  v2: ['v2'],
  discovery: ['discovery', 'discovery-v3', 'discovery-srv'],
  config: ['config'],
  ctl: ['ctl', 'ctl-files', 'ctl-key-file'],
  kubernetes: ['kubernetes'],
  archive: ['archive'],
  tls: ['tls'],
  peer: ['peer', 'peer-answers', 'peer-response', 'peer-snapshot', 'peer-witness'],
  storage: ['storage', 'storage-pages'],
  raft: ['raft'],
};

async function targetsOf(file: string): Promise<readonly FuzzTarget[]> {
  const url = new URL(`./${file}.js`, import.meta.url).href;
  return ((await import(url)) as { readonly targets: readonly FuzzTarget[] }).targets;
}

/** Every target's name and the file that holds it, in the order of the files. */
export async function targetFiles(): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const file of Object.values(FILES).flat())
    for (const { name } of await targetsOf(file)) found.set(name, file);
  return found;
}

/** Every target's name, in the order of the files. */
export async function targetNames(): Promise<string[]> {
  return [...(await targetFiles()).keys()];
}

/** @throws Error if there is none of that name */
export async function loadTarget(name: string): Promise<FuzzTarget> {
  const [family = ''] = name.split('-', 1);
  for (const file of FILES[family] ?? []) {
    const target = (await targetsOf(file)).find((each) => each.name === name);
    if (target !== undefined) return target;
  }
  throw new Error(`no fuzz target is named ${name}`);
}
