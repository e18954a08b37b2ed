/**
 * Prints a note on a terminal if a key exists in the v2 API. A plain `get` or `watch` runs as v3, so it misses a key that `set`
 * wrote.
 */
import { V2Client } from '@quorate/client';
import type { Invocation } from '../cli/command.ts';
import { stderr } from '../cli/output.ts';
import { V2_KEY_NOTE_TIMEOUT_MS } from '../limits.ts';
import type { CommandContext } from './context.ts';

/** Never rejects. The request has no credentials, because v2 has its own users. */
export async function noteV2Key({ args, apiIsDefault }: Invocation, context: CommandContext): Promise<void> {
  const [key = ''] = args;
  // Skip the root path, which always exists in v2.
  if (apiIsDefault !== true || /^[/.]*$/.test(key) || !(await import('node:tty')).isatty(2)) return;
  try {
    const tls = context.tls();
    const endpoints = (await context.endpoints()).map((endpoint) =>
      endpoint.includes('://') ? endpoint : `${tls === undefined ? 'http' : 'https'}://${endpoint}`,
    );
    const deadlineMs = performance.now() + V2_KEY_NOTE_TIMEOUT_MS;
    await new V2Client({ endpoints, tls }).keys.get(key, {}, { deadlineMs });
  } catch {
    return; // No such key, no access, or no v2 API.
  }
  stderr.write(
    `Note: ${JSON.stringify(key)} exists in the v2 API, but this command uses v3, whose keys are separate. Set ETCDCTL_API=2 to use v2.\n`,
  );
}
