// `npm run generate`: refreshes every committed file that is derived from the source. A file that needs a missing tool is skipped,
// with a notice. Measurements (the startup profile, the benchmarks and recordings of Go etcd) have their own commands.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root, setUp } from '../setup.mjs';
import { apiReference } from './api-reference.mjs';
import { metricsReference } from './metrics-reference.mjs';

function run(script, { needs } = {}) {
  if (needs !== undefined && spawnSync(needs, ['version']).error !== undefined) {
    console.error(`skipped ${script}, which needs ${needs}`);
    return;
  }
  const { status } = spawnSync(process.execPath, [script], { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

run('packages/proto/scripts/generate.mjs');
setUp();
const { flagsPage } = await import(
  pathToFileURL(join(root, 'packages', 'server', 'dist', 'internal.js')).href
);
const page = join(root, 'docs', 'reference', 'SETTINGS.md');
const [introduction] = readFileSync(page, 'utf8').split(/^## Flags$/m);
writeFileSync(page, introduction + flagsPage());
writeFileSync(join(root, 'docs', 'reference', 'API.md'), apiReference());
writeFileSync(join(root, 'docs', 'reference', 'METRICS.md'), metricsReference());
process.env.QUORATE_BUILT = root;
run('scripts/build/generate-deploy.mjs', { needs: 'helm' });
// It may download Go modules, so it comes last.
run('packages/admin/scripts/kubernetes-table.mjs');
