// The third-party code in an archive, as components: { name, version, license, integrity, text }.
import { existsSync, readFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { filesUnder, root } from '../setup.mjs';

const LICENSE_FILE = /^(licen[cs]e|copying|copyright|notice)/i;
const MODULES = 'node_modules/';

const readJson = (...path) => JSON.parse(readFileSync(join(...path), 'utf8'));

function lockedPackages() {
  return Object.entries(readJson(root, 'package-lock.json').packages)
    .filter(([path, { link }]) => path.includes(MODULES) && !link)
    .map(([path, entry]) => ({
      ...entry,
      path,
      name: path.slice(path.lastIndexOf(MODULES) + MODULES.length),
    }));
}

/** Includes the licenses of the C libraries that a package vendors, such as LMDB's. */
function licenseText(directory) {
  return filesUnder(directory)
    .map((file) => relative(directory, file))
    .filter((file) => LICENSE_FILE.test(basename(file)) && !file.includes(MODULES))
    .sort()
    .map((file) => `--- ${file}\n\n${readFileSync(join(directory, file), 'utf8')}`)
    .join('\n');
}

const supplement = (name) => readFileSync(new URL(`licenses/${name}.txt`, import.meta.url), 'utf8');

/** Rust leaves the paths of source files in an addon. They name only some crates, but show when the list is out of date. */
function crateLicenses(directory) {
  const text = supplement('node-rs');
  const listed = new Set(text.match(/[\w-]+/g));
  for (const file of filesUnder(directory).filter((one) => one.endsWith('.node'))) {
    for (const [, crate] of readFileSync(file, 'latin1').matchAll(/\/([\w-]+)-\d+\.\d+\.\d+\/src\//g))
      if (!listed.has(crate))
        throw new Error(`scripts/release/licenses/node-rs.txt lacks the crate ${crate}`);
  }
  return text;
}

/** For a package without a license file. `owner` is the package whose addon it holds. */
function missingLicense(name, directory, owner) {
  if (owner === undefined) return supplement(name);
  const crates = name.startsWith('@node-rs/') ? `\n${crateLicenses(directory)}` : '';
  return `A prebuilt part of ${owner.name}, under its license.\n${crates}`;
}

/** @throws Error if an addon for `cpu` is missing: npm skips an optional package that it fails to download. */
export function installedLibraries(lib, cpu) {
  const locked = lockedPackages();
  const installed = locked.filter(({ path }) => existsSync(join(lib, path, 'package.json')));
  const fits = (entry) =>
    entry.os?.includes('linux') && entry.cpu?.includes(cpu) && (entry.libc?.includes('glibc') ?? true);
  const ownerOf = ({ name }) => installed.find(({ optionalDependencies }) => optionalDependencies?.[name]);
  const missing = locked.find((entry) => fits(entry) && ownerOf(entry) && !installed.includes(entry));
  if (missing) throw new Error(`npm did not install ${missing.name}`);
  return installed.map((entry) => {
    const directory = join(lib, entry.path);
    return {
      ...entry,
      text: licenseText(directory) || missingLicense(entry.name, directory, ownerOf(entry)),
    };
  });
}

/** The libraries that are compiled into dist/: those that the bundler lists, and those of the web console. */
export function bundledLibraries(lib) {
  const listed = [lib, join(root, 'packages', 'console')].flatMap((home) =>
    readFileSync(join(home, 'dist', 'licenses.txt'), 'utf8').match(/(?<=^===== ).*(?= =====$)/gm),
  );
  return lockedPackages()
    .filter(({ name, version }) => listed.includes(`${name} ${version}`))
    .map((entry) => {
      // Some packages of AWS's SDK lack the license file that all of them share.
      const shared = entry.name.startsWith('@aws-sdk/')
        ? licenseText(join(root, MODULES, '@aws-sdk/core'))
        : '';
      return { ...entry, text: licenseText(join(root, entry.path)) || shared };
    });
}

/** One of each name and version, in order. */
export function distinct(components) {
  const byId = new Map(components.map((one) => [`${one.name} ${one.version}`, one]));
  return [...byId.keys()].sort().map((id) => byId.get(id));
}

export function notices(components) {
  return distinct(components)
    .map(({ name, version, license, text }) => `===== ${name} ${version} (${license}) =====\n\n${text}`)
    .join('\n\n');
}
