import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { satisfies } from 'semver';

interface LockedPackage {
  readonly optionalDependencies?: Record<string, string>;
  readonly engines?: { readonly node?: string };
}

const { packages } = JSON.parse(
  readFileSync(new URL('../../../package-lock.json', import.meta.url), 'utf8'),
) as {
  readonly packages: Record<string, LockedPackage>;
};

// npm silently leaves out a build that the registry lacks, and `npm ci` on that platform then installs no addon.
test("the lock file has every platform's build of each native package", () => {
  const paths = Object.keys(packages);
  const missing = Object.values(packages)
    .flatMap(({ optionalDependencies = {} }) => Object.keys(optionalDependencies))
    .filter((name) => !paths.some((path) => path.endsWith(`node_modules/${name}`)));
  assert.deepEqual(missing, []);
});

// Otherwise the first `npm start` or `npm test` prints EBADENGINE.
test('every locked package supports the oldest supported Node.js', () => {
  assert.equal(packages['']?.engines?.node, '>=26');
  const unsupported = Object.entries(packages)
    .filter(([, { engines }]) => !satisfies('26.0.0', engines?.node ?? '*'))
    .map(([path, { engines }]) => `${path} needs ${engines?.node}`);
  assert.deepEqual(unsupported, []);
});
