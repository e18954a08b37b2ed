// `npm run release`: writes the archives, the npm tarball, the packaged chart, source maps, an SBOM and SHA256SUMS to release/.
// `npm run release -- amd64` leaves out the other architecture's archive. Needs Linux with glibc, GNU tar and gzip.
// The output depends only on the source files: not on the time, the path, the user or the machine's architecture.
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root, setUp } from '../setup.mjs';
import { CPUS, stageArchive } from './archive.mjs';
import { localRuntime } from './runtime.mjs';
import { sbom } from './sbom.mjs';
import { writeSourceMaps } from './source-maps.mjs';
import { digest, pack, run } from './tools.mjs';

async function release(architectures, scratch, output) {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const node = await localRuntime();
  await run('npm', ['pack', '--ignore-scripts', `--pack-destination=${scratch}`], root);
  await run('tar', ['-xf', `quorate-${version}.tgz`], scratch);
  const npmPackage = join(scratch, 'package');
  // npm's own tarball depends on the umask and on the zlib of the Node.js that runs it.
  await pack(npmPackage, join(output, `quorate-${version}.tgz`), node);

  cpSync(join(npmPackage, 'deploy', 'helm'), join(scratch, 'quorate'), { recursive: true });
  await pack(join(scratch, 'quorate'), join(output, `quorate-chart-${version}.tgz`), node);

  await writeSourceMaps(npmPackage, join(scratch, 'source-maps'));
  await pack(join(scratch, 'source-maps'), join(output, `quorate-v${version}-source-maps.tgz`), node);

  const results = await Promise.allSettled(
    architectures.map(async (architecture) => {
      const name = `quorate-v${version}-linux-${architecture}`;
      const components = await stageArchive(npmPackage, architecture, join(scratch, name));
      await pack(join(scratch, name), join(output, `${name}.tar.gz`), node);
      return components;
    }),
  );
  const failure = results.find(({ status }) => status === 'rejected');
  if (failure) throw failure.reason;
  writeFileSync(
    join(output, `quorate-v${version}.cdx.json`),
    sbom(
      version,
      results.flatMap(({ value }) => value),
    ),
  );

  const sums = readdirSync(output)
    .sort()
    .map((name) => `${digest('sha256', join(output, name), 'hex')}  ${name}\n`);
  writeFileSync(join(output, 'SHA256SUMS'), sums.join(''));
  return sums.join('');
}

const named = [...new Set(process.argv.slice(2))];
const unknown = named.find((name) => !Object.hasOwn(CPUS, name));
if (unknown !== undefined) {
  console.error(`release: unknown architecture "${unknown}": choose from ${Object.keys(CPUS).join(' and ')}`);
  process.exit(2);
}
setUp();
const scratch = mkdtempSync(join(tmpdir(), 'quorate-release-'));
// release/ is replaced only by a complete release.
const output = join(root, '.cache', `release-${process.pid}`);
try {
  mkdirSync(output, { recursive: true });
  process.stdout.write(await release(named.length > 0 ? named : Object.keys(CPUS), scratch, output));
  rmSync(join(root, 'release'), { recursive: true, force: true });
  renameSync(output, join(root, 'release'));
} catch (error) {
  console.error(`release: ${error.message}`);
  process.exitCode = 1;
} finally {
  for (const directory of [scratch, output]) rmSync(directory, { recursive: true, force: true });
}
