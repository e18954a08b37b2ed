// Large responses of the JSON gateway, over HTTP and WebSocket.
import { equal } from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { prefixEnd } from '@quorate/client';
import { createWebSocketStream, WebSocket } from 'ws';
import { FIRST_FOLDER, inParallel, PREFIX } from './inputs.ts';
import { checkOutput, type Expected, elapsedMs, everyEvent, everyKey } from './output.ts';
import type { Measure, Site } from './site.ts';

const LISTERS = 4;

/** Sends a POST, or without a body a GET. */
export function responseMs(url: string, body: object | undefined, expected: Expected): Promise<number> {
  return elapsedMs(async () => {
    const sent = request(url, { method: body === undefined ? 'GET' : 'POST' }).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    equal(response.statusCode, 200);
    await checkOutput(response, expected);
  });
}

function rangeOf(prefix: string): object {
  return { key: btoa(prefix), range_end: Buffer.from(prefixEnd(Buffer.from(prefix))).toString('base64') };
}

function watchOf({ contents }: Site): object {
  return { create_request: { ...rangeOf(PREFIX), start_revision: contents.firstRevision } };
}

async function listsPerSecond({ server, folder, seconds }: Site): Promise<number> {
  const list = () => responseMs(`${server.url}/v3/kv/range`, rangeOf(FIRST_FOLDER), everyKey(folder, 'json'));
  await inParallel(LISTERS, LISTERS, list);
  const startMs = performance.now();
  let lists = 0;
  await inParallel(LISTERS, LISTERS, async () => {
    for (; performance.now() - startMs < 1000 * seconds; lists++) await list();
  });
  return (1000 * lists) / (performance.now() - startMs);
}

function webSocketMs(site: Site): Promise<number> {
  const socket = new WebSocket(`${site.server.url}/v3/watch`, { maxPayload: 0, skipUTF8Validation: true });
  socket.once('open', () => socket.send(JSON.stringify(watchOf(site))));
  const events = () => checkOutput(createWebSocketStream(socket), everyEvent(site.contents, 'json'));
  return elapsedMs(events);
}

export const gatewayMeasures: readonly Measure[] = [
  {
    name: `JSON gateway, ${LISTERS} clients list FOLDER`,
    unit: '/s',
    inputs: ['small', 'tiny'],
    run: listsPerSecond,
  },
  {
    name: 'JSON gateway, all keys',
    run: ({ server, contents }) =>
      responseMs(`${server.url}/v3/kv/range`, rangeOf(PREFIX), everyKey(contents, 'json')),
  },
  {
    name: 'JSON gateway, all events',
    run: (site) =>
      responseMs(`${site.server.url}/v3/watch`, watchOf(site), everyEvent(site.contents, 'json')),
  },
  { name: 'WebSocket, all events', run: webSocketMs },
];
