// Rewrites scripts/build/bundle/startup-profile.json from a real start, a restart and the most common `etcdctl` commands.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, setUp } from '../setup.mjs';

setUp();
const { PROFILE_FILE } = await import('./bundle/startup-profile.mjs');
const { recordStartup } = await import('./bundle/record-startup.mjs');
writeFileSync(PROFILE_FILE, `${JSON.stringify(await recordStartup(), null, 2)}\n`);
rmSync(join(root, 'dist', 'commands', 'cache'), { recursive: true, force: true });
await import('./bundle.mjs');
