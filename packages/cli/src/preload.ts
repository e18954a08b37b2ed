// Loads modules before `setV8Flags` runs. Afterwards, Node.js compiles its own modules from source, which takes four times as
// long.
import { loadCLibrary } from '@quorate/host';
import type { ServerConfig } from '@quorate/server/internal';

/** Every member needs these. Node.js itself loads the last two to listen on a port. */
const BUILT_IN = ['crypto', 'perf_hooks', 'dns', 'cluster'];

export function preloadMemberModules({ clientTls, peerTls }: ServerConfig): void {
  if ([clientTls, peerTls].some(({ auto, certFile }) => auto || certFile)) process.getBuiltinModule?.('tls');
  for (const name of BUILT_IN) process.getBuiltinModule?.(name);
  try {
    if (process.platform === 'linux') loadCLibrary();
  } catch {
    // A missing addon is reported later, when the data directory is locked.
  }
}
