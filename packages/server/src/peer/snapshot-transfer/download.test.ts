import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { RaftSnapshot } from '@quorate/proto';
import type { HttpResponse } from '@quorate/wire';
import { silentLogger } from '../../contracts/logger.ts';
import { SnapshotServer } from './download.ts';

test('a client that disconnects before the state is open frees its download slot', async () => {
  const response = new EventEmitter() as EventEmitter & HttpResponse;
  Object.assign(response, { destroyed: false, setHeader: () => undefined, write: () => false });
  let isClosed = false;
  const snapshotServer = new SnapshotServer({
    logger: silentLogger,
    confirms: async () => true,
    openState: async () => {
      Object.assign(response, { destroyed: true });
      response.emit('close');
      const store = {
        sizeBytes: 0,
        read: async () => new Uint8Array(0),
        close: () => {
          isClosed = true;
        },
      };
      return { snapshot: RaftSnapshot.create({}), isPages: false, store };
    },
  });
  await new Promise<void>((resolve) => assert.ok(snapshotServer.serve(1n, response, resolve)));
  assert.ok(isClosed);
  assert.ok(snapshotServer.serve(1n, response, () => undefined));
});
