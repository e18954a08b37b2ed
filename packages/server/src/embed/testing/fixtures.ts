// Whole servers for tests: in this process, on loopback ports of their own.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { freePort, testDirectory } from '@quorate/base/testing';
import { loadCommand, type ServerConfig } from '../../config/index.ts';

export { freePort };

export interface TestPorts {
  readonly client: number;
  readonly peer: number;
}

/** Settings of a member `m` in a new temporary directory, which goes with the test. */
export async function testConfig(
  t: TestContext,
  flags: (ports: TestPorts) => readonly string[] = () => [],
): Promise<{ readonly config: ServerConfig; readonly ports: TestPorts }> {
  const directory = testDirectory(t);
  const ports = { client: await freePort(), peer: await freePort() };
  const [client, peer] = [`http://127.0.0.1:${ports.client}`, `http://127.0.0.1:${ports.peer}`];
  const command = loadCommand(
    [
      ...['--name', 'm', '--data-dir', join(directory, 'data')],
      ...['--listen-client-urls', client, '--advertise-client-urls', client],
      ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
      ...['--initial-cluster', `m=${peer}`, ...flags(ports)],
    ],
    {},
  );
  assert.ok(command.kind === 'serve');
  return { config: command.config, ports };
}
