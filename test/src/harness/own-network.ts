// Importing this runs the test file in a network namespace of its own, so that no mistake in it or in the product can reach a default
// address, such as Amazon S3 or a metadata service. Without namespaces the file runs as usual, so a test that looks for credentials
// must also skip on `noIsolation`.
import { spawnSync } from 'node:child_process';
import { isolated, noIsolation } from './isolation.ts';

// The developer's own AWS settings must not take part.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];

if (!noIsolation && process.env['TEST_OWN_NETWORK'] === undefined) {
  const { status } = spawnSync(
    ...isolated(process.execPath, [...process.execArgv, ...process.argv.slice(1)]),
    {
      env: { ...process.env, TEST_OWN_NETWORK: '1' },
      stdio: 'inherit',
    },
  );
  // The child has reported the tests, and has had the runner's guard.
  process.removeAllListeners('exit');
  process.exit(status ?? 1);
}
