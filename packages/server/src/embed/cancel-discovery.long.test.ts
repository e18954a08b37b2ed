import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { testDirectory } from '@quorate/base/testing';
import { startMember } from './start-member.ts';

const SERVICES = {
  v2: (url: string) => ({ discovery: `${url}/v2/keys/token` }),
  v3: (url: string) => ({ 'discovery-token': 'token', 'discovery-endpoints': url }),
};

for (const [api, flagsFor] of Object.entries(SERVICES))
  for (const awaited of ['will be retried', 'waiting for more members'])
    test(`a signal ends a ${api} discovery after "${awaited}"`, async (t) => {
      await using service = await startMember({ dataDir: testDirectory(t), clientPort: 0 });
      const url = service.endpoints[0]!;
      await service.client.put('/_etcd/registry/token/_config/size', '2');
      const body = new URLSearchParams({ value: '2' });
      await fetch(`${url}/v2/keys/token/_config/size`, { method: 'PUT', body });
      if (awaited === 'will be retried') await service.stop();

      const cancel = new AbortController();
      const logged = Promise.withResolvers<void>();
      const note = (message: string): void => {
        if (message.includes(awaited)) logged.resolve();
      };
      const start = startMember({
        dataDir: testDirectory(t),
        clientPort: 0,
        flags: flagsFor(url),
        logger: { debug() {}, info: note, warn: note, error: note },
        signal: cancel.signal,
      });
      await Promise.race([start, logged.promise]);
      // Let the watch begin.
      await sleep(100);
      cancel.abort(new Error('cancelled'));
      await assert.rejects(start, { message: 'cancelled' });
    });
