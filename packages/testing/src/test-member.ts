/** A single member on free loopback ports, with a temporary data directory. */
import { EtcdClient } from '@quorate/client';
import type { StartOptions } from '@quorate/server';
import { startAdjustedMember } from '@quorate/server/internal';
import { withoutStoreSync } from './store-sync.ts';
import { createDirectory, removeDirectory } from './temporary-directory.ts';

export type TestOptions = Pick<
  StartOptions,
  'heartbeatIntervalMs' | 'electionTimeoutMs' | 'quotaBackendBytes' | 'enableV2' | 'flags' | 'logger'
>;

export interface TestMember extends AsyncDisposable {
  readonly endpoints: readonly string[];
  /** Closed by `stop()`. */
  readonly client: EtcdClient;
  /** Stops the member and deletes its data. */
  stop(): Promise<void>;
}

/** Starts an empty member and resolves once it accepts writes. */
export async function startTestMember(options: TestOptions = {}): Promise<TestMember> {
  const directory = createDirectory();
  try {
    const member = await startAdjustedMember(startOptions(directory, options), (config) =>
      withoutStoreSync(config, directory),
    );
    const { endpoints } = member;
    const client = new EtcdClient({ endpoints });
    const stop = (): Promise<void> => {
      client.close();
      return member.stop().finally(() => removeDirectory(directory));
    };
    return { endpoints, client, stop, [Symbol.asyncDispose]: stop };
  } catch (error) {
    await removeDirectory(directory);
    throw error;
  }
}

/** Short timeouts make failovers quick and allow 1 s leases. The data need not survive a power loss. */
export function startOptions(dataDir: string, options: TestOptions): StartOptions {
  return {
    heartbeatIntervalMs: 50,
    electionTimeoutMs: 500,
    clientPort: 0,
    ...options,
    dataDir,
    flags: { 'unsafe-no-fsync': true, ...options.flags },
  };
}
