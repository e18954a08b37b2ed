import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import type { HttpRequest } from '@quorate/wire';
import { silentLogger } from '../../contracts/logger.ts';
import { PAGES_FORM, type StoreSink } from './body.ts';
import { SnapshotReceiveCounters } from './receive-counters.ts';
import { SnapshotReceiver, type StagedPages } from './receiver.ts';

const directory = testDirectory({ after });

const noPages = (): never => assert.fail('no pages come');
const unstage = (): never => assert.fail('nothing is given up');

class Request extends EventEmitter implements HttpRequest {
  readonly method = 'POST';
  readonly headers: Record<string, string>;

  constructor(form = 'application/octet-stream') {
    super();
    this.headers = { 'content-type': form };
  }
  readonly httpVersion = '1.1';
  readonly socket = {};
  pause(): void {}
  resume(): void {}
}

/** A request that carries the snapshot at an index. */
function request(index: number, form?: string): Request {
  const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const metadata = { confState, index, term: 2 };
  const message = RaftMessage.encode(
    RaftMessage.create({
      type: MessageType.MsgSnap,
      from: 2n,
      to: 1n,
      snapshot: { data: new Uint8Array(), metadata },
    }),
  );
  const length = Buffer.alloc(8);
  length.writeBigUInt64BE(BigInt(message.length));
  const coming = new Request(form);
  setImmediate(() => {
    coming.emit('data', Buffer.concat([length, message, Buffer.from(`store at ${index}`)]));
    coming.emit('end');
  });
  return coming;
}

test('a snapshot is not staged over one that Raft has accepted', async () => {
  const staged: string[] = [];
  let told = 0;
  const receiver = new SnapshotReceiver({
    directory,
    logger: silentLogger,
    counters: new SnapshotReceiveCounters(),
    isOpen: () => told === 0,
    openPages: noPages,
    unstage,
    stage: async (path) => {
      staged.push(path);
    },
  });
  told = (await receiver.receive(request(7))).snapshot?.metadata?.index ?? 0;
  assert.equal(told, 7);
  await assert.rejects(receiver.receive(request(8)), {
    message: 'another snapshot is being installed, or the disk is full',
  });
  assert.deepEqual(staged, [join(directory, '0000000000000007.snap.db')]);
  assert.deepEqual(readdirSync(directory), ['0000000000000007.snap.db']);
  told = 0;
  await receiver.receive(request(9));
  assert.equal(staged.length, 2);
});

test('a file is not staged if Raft accepted another snapshot during its transfer', async () => {
  let isOpen = true;
  const receiver = new SnapshotReceiver({
    directory,
    logger: silentLogger,
    counters: new SnapshotReceiveCounters(),
    isOpen: () => isOpen,
    openPages: noPages,
    unstage,
    stage: () => assert.fail('it is not staged'),
  });
  const before = readdirSync(directory);
  const coming = receiver.receive(request(41));
  isOpen = false;
  await assert.rejects(coming, { message: 'another snapshot is being installed, or the disk is full' });
  assert.deepEqual(readdirSync(directory), before);
});

test('a stalled transfer is superseded by the next one', async () => {
  const staged: string[] = [];
  const receiver = new SnapshotReceiver({
    directory,
    logger: silentLogger,
    counters: new SnapshotReceiveCounters(),
    isOpen: () => true,
    openPages: noPages,
    unstage,
    stage: async (path) => {
      staged.push(path);
    },
  });
  const silent = new Request();
  const givenUp = assert.rejects(receiver.receive(silent), { message: 'superseded by another snapshot' });
  const message = await receiver.receive(request(21));
  await givenUp;
  assert.equal(message.snapshot?.metadata?.index, 21);
  assert.deepEqual(staged, [join(directory, '0000000000000015.snap.db')]);
  await receiver.receive(request(22));
  assert.equal(staged.length, 2);
  assert.deepEqual(
    readdirSync(directory).filter((name) => name.startsWith('tmp.')),
    [],
  );
});

test('one snapshot is staged at a time', async () => {
  const gate = new EventEmitter();
  const receiver = new SnapshotReceiver({
    directory,
    logger: silentLogger,
    counters: new SnapshotReceiveCounters(),
    isOpen: () => true,
    openPages: noPages,
    unstage,
    stage: async () => {
      gate.emit('staging');
      await once(gate, 'go on');
    },
  });
  const staging = once(gate, 'staging');
  const first = receiver.receive(request(11));
  await staging;
  await assert.rejects(receiver.receive(request(12)), { message: 'another snapshot is being received' });
  gate.emit('go on');
  await first;
});

test('pages are streamed to the store builder, and counted once verified', async () => {
  const steps: string[] = [];
  let isOpen = true;
  let finish: (staged: StagedPages) => void = () => {};
  const openPages = (): StoreSink<StagedPages> => {
    const begun = steps.push('open');
    return {
      write: (chunk) => steps.push(chunk.toString()) > 0,
      abandon: () => steps.push(`abandon ${begun}`),
      finish: () =>
        new Promise((resolve) => {
          finish = resolve;
          steps.push('finish');
        }),
    };
  };
  const staged: StagedPages = {
    place: async () => void steps.push('place'),
    drop: async () => void steps.push('drop'),
  };
  const receiver = new SnapshotReceiver({
    directory,
    logger: silentLogger,
    counters: new SnapshotReceiveCounters(),
    isOpen: () => isOpen,
    openPages,
    unstage,
    stage: () => assert.fail('no file comes'),
  });
  const finishing = async (): Promise<void> => {
    while (steps.at(-1) !== 'finish') await new Promise((resolve) => setImmediate(resolve));
  };
  const first = receiver.receive(request(31, PAGES_FORM));
  await finishing();
  finish(staged);
  assert.equal((await first).snapshot?.metadata?.index, 31);
  assert.deepEqual(steps.splice(0), ['open', 'store at 31', 'finish', 'place']);

  // A complete transfer is not superseded, however slow its disk is.
  const next = receiver.receive(request(32, PAGES_FORM));
  await finishing();
  await assert.rejects(receiver.receive(request(33, PAGES_FORM)), {
    message: 'another snapshot is being received',
  });
  // But Raft may have accepted another snapshot since.
  isOpen = false;
  finish(staged);
  await assert.rejects(next, { message: 'another snapshot is being installed, or the disk is full' });
  assert.deepEqual(steps, ['open', 'store at 32', 'finish', 'drop']);
});
