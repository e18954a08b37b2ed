// Runs a command's script with its V8 code cache. The commands' loader bundles this file.
import { Script } from 'node:vm';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

interface CachedScript {
  readonly filename: string;
  readonly source: string;
  readonly cachedData?: Buffer | undefined;
}

/** Where a cache's header has the hash of V8's flags. */
const FLAGS_HASH_OFFSET = 12;
/** The environment data key for the flags hash of a cache that V8 has accepted in this process. Threads inherit the value. */
const INITIAL_FLAGS = 'quorate.initialV8Flags';

const flagsOf = (cache: Buffer | undefined): number =>
  cache !== undefined && cache.length >= FLAGS_HASH_OFFSET + 4
    ? cache.readUInt32LE(FLAGS_HASH_OFFSET)
    : Number.NaN;

/**
 * Patches a cache to match V8's current flags. `etcd` sets collector and optimizer flags before it starts threads, and V8 would
 * then reject those threads' caches. Bytecode compiled under the initial flags is still valid, just like the code that is already
 * running.
 */
function forCurrentFlags(cache: Buffer | undefined): Buffer | undefined {
  if (cache === undefined || flagsOf(cache) !== getEnvironmentData(INITIAL_FLAGS)) return cache;
  const copy = Buffer.from(cache);
  copy.writeUInt32LE(flagsOf(new Script('').createCachedData()), FLAGS_HASH_OFFSET);
  return copy;
}

/** If V8 rejects the cache, it compiles the source. */
export function runScript({ filename, source, cachedData }: CachedScript): unknown {
  const script = new Script(source, { filename, cachedData: forCurrentFlags(cachedData) });
  if (script.cachedDataRejected === false) setEnvironmentData(INITIAL_FLAGS, flagsOf(cachedData));
  return script.runInThisContext();
}
