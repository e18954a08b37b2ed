// The process that `runPowerCuts` starts in private namespaces.
import { fragmentStore } from '../durability/load.ts';
import { run } from '../robustness/commands.ts';
import { cutPower } from './cut.ts';
import type { PowerCuts } from './run.ts';
import { Site, type SiteOptions } from './site.ts';

const job = JSON.parse(process.argv[2] as string) as PowerCuts & SiteOptions;
// With the images in memory, fast syncs are fast whatever else uses the machine's disk.
await run('mount', ['-t', 'tmpfs', 'images', job.directory]);
const site = new Site(job);
try {
  await site.found(job.members);
  if (job.isFragmented) await fragmentStore((await site.cluster.leader()).clientPort, site.ledger);
  for (const cut of job.cuts) await cutPower(site, cut);
} finally {
  await site.dispose();
}
