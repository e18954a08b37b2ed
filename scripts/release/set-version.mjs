// `npm run set-version -- 1.2.3`: sets the version in the manifests, the lock file, the source, the deployment files and
// the commands in the docs, and gives the changelog's unreleased section its heading. Measured figures keep their version.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';

const NUMBER = '(0|[1-9]\\d*)';
const [version = '', ...more] = process.argv.slice(2);
if (
  !new RegExp(`^${NUMBER}\\.${NUMBER}\\.${NUMBER}(-[a-z]+(\\.${NUMBER})?)?$`).test(version) ||
  more.length > 0
) {
  console.error('usage: npm run set-version -- VERSION, such as 1.2.3 or 1.2.3-rc.1');
  process.exit(2);
}

const read = (file) => readFileSync(join(root, file), 'utf8');
const list = (directory) => readdirSync(join(root, directory)).map((name) => join(directory, name));
const current = JSON.parse(read('package.json')).version.replaceAll('.', '\\.');
/** Written only once all files have been read. */
const changes = new Map();

function editJson(file, edit) {
  const content = JSON.parse(read(file));
  edit(content);
  changes.set(file, `${JSON.stringify(content, null, 2)}\n`);
}

function setInManifest(manifest) {
  if (/^(quorate$|@quorate\/)/.test(manifest.name ?? '') && manifest.version) manifest.version = version;
  for (const group of ['dependencies', 'devDependencies', 'peerDependencies', 'optionalDependencies']) {
    for (const name of Object.keys(manifest[group] ?? {}))
      if (name.startsWith('@quorate/')) manifest[group][name] = version;
  }
}

function replaceAfter(prefix, ...files) {
  for (const file of files)
    changes.set(file, read(file).replace(new RegExp(`(?<=${prefix})${current}(?!\\d)`, 'gm'), version));
}

for (const file of ['.', ...list('packages')].map((directory) => join(directory, 'package.json')))
  if (existsSync(join(root, file))) editJson(file, setInManifest);
editJson('package-lock.json', (lock) => [lock, ...Object.values(lock.packages)].forEach(setInManifest));
replaceAfter("QUORATE_VERSION = '", 'packages/base/src/version.ts');
replaceAfter('^(version|appVersion): ', 'deploy/helm/Chart.yaml');
const pages = readdirSync(join(root, 'docs'), { recursive: true })
  .filter((file) => file.endsWith('.md'))
  .map((file) => join('docs', file));
replaceAfter(
  'quorate(:|-|-v|-chart-|-client-)',
  'README.md',
  'deploy/Dockerfile',
  'deploy/kubernetes.yaml',
  ...pages,
);
if (!version.includes('-') && !read('CHANGELOG.md').includes(`\n## ${version}\n`))
  changes.set('CHANGELOG.md', read('CHANGELOG.md').replace(/^## Unreleased$/m, `## ${version}`));

for (const [file, content] of changes) {
  if (content === read(file)) continue;
  writeFileSync(join(root, file), content);
  console.log(file);
}
