// Raft records a received snapshot in the WAL at once, so its store must be staged by then, in whichever form it came.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { ConfState, RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { silentLogger } from '../../logging/logger.ts';
import { PeerPort } from '../../peer/peer-port.ts';
import { switchStore } from '../../peer/snapshot-files/install.ts';
import { storeSource } from '../../peer/snapshot-files/store-source.ts';
import {
  describeStore,
  makeFile,
  makeStore,
  openBackend,
  readAll,
  stayAwake,
} from '../../peer/snapshot-files/testing/fixtures.ts';
import { PAGES_FORM } from '../../peer/snapshot-transfer/body.ts';
import { SnapshotReceiveCounters } from '../../peer/snapshot-transfer/receive-counters.ts';
import { configOf, testProcess } from '../testing/fixtures.ts';
import { PeerNetwork } from './peer-network.ts';

stayAwake();

const SENT = { index: 9, revisions: 5, value: 'new' };

const FORMS: Record<string, (path: string) => Promise<Buffer>> = {
  async [PAGES_FORM](path) {
    await makeStore(path, SENT.index, SENT.revisions, SENT.value);
    const backend = openBackend(path);
    const source = storeSource(backend);
    await source.pin();
    return readAll((await source.planPages?.())!).finally(() => backend.close());
  },
  async 'application/octet-stream'(path) {
    makeFile(path, SENT.index, SENT.revisions, SENT.value);
    return readFileSync(path);
  },
};

function requestOf(form: string, store: Buffer) {
  const metadata = { index: SENT.index, term: 1, confState: ConfState.create({ voters: [1n, 2n] }) };
  const snapshot = { data: new Uint8Array(), metadata };
  const message = RaftMessage.encode(
    RaftMessage.create({ type: MessageType.MsgSnap, from: 2n, to: 1n, snapshot }),
  );
  const length = Buffer.alloc(8);
  length.writeBigUInt64BE(BigInt(message.length));
  return Object.assign(Readable.from([length, Buffer.from(message), store]), {
    headers: { 'content-type': form },
  });
}

for (const [form, storeAt] of Object.entries(FORMS)) {
  test(`a store that is received as ${form} is staged before Raft gets its snapshot`, async (t) => {
    const { paths } = testProcess(t);
    await makeStore(paths.backendDir, 3, 2, 'old');
    const network = new PeerNetwork(
      configOf(`--data-dir=${paths.dataDir}`),
      undefined,
      systemClock,
      silentLogger,
    );
    const open = t.mock.method(PeerPort.prototype, 'open');
    const transport = network.createTransport({ takesSnapshots: () => true } as never, {
      memberId: 1n,
      clusterId: 9n,
      remotes: [],
    });
    t.after(async () => {
      await transport.stop();
      network.close();
    });
    network.open({} as never, new SnapshotReceiveCounters());
    const [{ snapshots }] = open.mock.calls[0]!.arguments;
    await snapshots!.receive(requestOf(form, await storeAt(join(testDirectory(t), 'sent'))) as never);
    assert.equal(network.stagedIndex?.position.index, form === PAGES_FORM ? SENT.index : undefined);
    switchStore(paths.backendDir);
    assert.deepEqual(await describeStore(paths.backendDir), SENT);
  });
}
