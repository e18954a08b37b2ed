import assert from 'node:assert/strict';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Logger } from '../contracts/logger.ts';
import { PROBE_INTERVAL_MS } from './limits.ts';
import { PacketSizeCheck } from './packet-size-check.ts';

test('only a small probe that arrives between two lost large ones is reported', async () => {
  let script: string[] = [];
  let sizes = '';
  let warnings = 0;
  let nowMs = 0;
  const check = new PacketSizeCheck({
    peerId: 1n,
    picker: { pick: () => 'https://127.0.0.1:1' },
    logger: { warn: () => warnings++ } as unknown as Logger,
    client: {
      open({ withoutTls }, { answered, failed }) {
        sizes += withoutTls ? 's' : 'L';
        const code = script.shift();
        if (code === 'ok') answered({} as IncomingMessage);
        else failed(Object.assign(new Error(), { code }));
        return { end() {}, destroy() {} } as ClientRequest;
      },
    },
  });
  const play = async (failures: number, ...codes: string[]) => {
    [script, sizes, nowMs] = [codes, '', nowMs + PROBE_INTERVAL_MS];
    check.sweep(nowMs, failures);
    await nextTurn();
    return `${sizes} ${check.dropsLargePackets}`;
  };
  await play(0);
  assert.equal(await play(0), ' false');
  assert.equal(await play(1, 'ECONNREFUSED'), 'L false');
  assert.equal(await play(2, 'ETIMEDOUT', 'ETIMEDOUT'), 'Ls false');
  assert.equal(await play(3, 'ETIMEDOUT', 'EHOSTUNREACH'), 'Ls false');
  assert.equal(await play(4, 'ETIMEDOUT', 'ok', 'ok'), 'LsL false');
  assert.equal(await play(5, 'ETIMEDOUT', 'ok', 'ETIMEDOUT'), 'LsL true');
  assert.equal(await play(5, 'ETIMEDOUT', 'ECONNRESET', 'ETIMEDOUT'), 'LsL true');
  assert.equal(await play(5, 'ok'), 'L false');
  assert.equal(await play(5), ' false');
  assert.equal(warnings, 1);
});
