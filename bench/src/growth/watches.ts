// The v3 dimensions of events and watchers.
import { services } from '@quorate/proto';
import { repeat } from './client.ts';
import { ALL, awaitEvents, keyOf, putKeys, watchOf } from './data.ts';
import { type Action, call, type Dimension, inOrder, listOf, scenario, send } from './dimension.ts';

const { KV, Watch, Activity } = services;

const UPDATED_KEYS = 1000;
const DELETED_KEYS = 1000;

const deleteAll = inOrder(send(KV.DeleteRange, ALL), awaitEvents);
const update: Action = (client, size) => putKeys(client, size, (n) => ({ key: keyOf(n % UPDATED_KEYS) }));
const watchFrom =
  (startRevision: number): Action =>
  (client) =>
    client.open(Watch.Watch, [watchOf({ ...ALL, startRevision, prevKv: true })]);
const openStreams: Action = (client, size) => repeat(size, () => client.open(Watch.Watch, [watchOf(ALL)]));
export const watchKeys: Action = (client, size) =>
  client.open(
    Watch.Watch,
    listOf(size, (n) => watchOf({ key: keyOf(n) })),
  );

const compact: Action = async (client) => {
  const { header } = await client.grpc(KV.Range, { key: ALL.key });
  await client.call(KV.Compact, { revision: header?.revision ?? 0, physical: true });
};

export const watchDimensions: readonly Dimension[] = [
  {
    name: 'events',
    size: 5000,
    setUp: update,
    cases: [
      scenario(Watch.Watch, inOrder(watchFrom(1), awaitEvents), { variant: 'history' }),
      scenario(KV.Compact, compact, { before: update }),
      scenario(Watch.Watch, deleteAll, { variant: 'one revision', before: inOrder(putKeys, watchFrom(0)) }),
    ],
  },
  {
    name: 'watch streams',
    size: 100,
    cases: [
      scenario(Watch.Watch, openStreams, { variant: 'create' }),
      scenario(Watch.Watch, deleteAll, {
        variant: 'delete',
        before: inOrder((client) => putKeys(client, DELETED_KEYS), openStreams),
      }),
    ],
  },
  {
    name: 'watchers',
    size: 3000,
    cases: [
      scenario(Watch.Watch, watchKeys, { variant: 'create and close' }),
      scenario(
        Watch.Watch,
        inOrder(send(KV.Put, { key: keyOf(0) }), async (client, size) =>
          client.streams[0]?.until(({ count }) => count >= 2 * size),
        ),
        {
          variant: 'put',
          before: (client, size) =>
            client.open(
              Watch.Watch,
              listOf(size, () => watchOf(ALL)),
            ),
        },
      ),
      call(Activity.Top, {}, { before: watchKeys }),
    ],
  },
];
