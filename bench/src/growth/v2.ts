// The dimensions of the v2 API.
import { type Client, LAST_VALUE, repeat } from './client.ts';
import { keyOf } from './data.ts';
import { type Action, type Case, type CaseOptions, type Dimension, inOrder, listOf } from './dimension.ts';
import { idOf, learnerOf, withLearner } from './members.ts';

type Text = string | ((size: number, client: Client) => string | Promise<string>);

/** `route` is a pattern such as `GET /v2/keys/*`, and `rest` replaces its star. */
function send(route: string, rest: Text = '', body: Text = ''): Action {
  const [method = '', path = ''] = route.replace('*', '').split(' ');
  return async (client, size) => {
    const textOf = (text: Text): string | Promise<string> =>
      typeof text === 'string' ? text : text(size, client);
    await client
      .http(method, path + (await textOf(rest)), await textOf(body))
      .until(({ hasEnded }) => hasEnded);
  };
}

function call(
  route: string,
  rest: Text = '',
  { body, ...options }: CaseOptions & { body?: Text } = {},
): Case {
  return { method: route, frontEnds: ['HTTP'], run: send(route, rest, body), ...options };
}

const forEach =
  (actionOf: (n: number) => Action): Action =>
  (client, size) =>
    repeat(size, (n) => actionOf(n)(client, size));
const put = (key: Text, body: Text = 'value=v'): Action => send('PUT /v2/keys/*', key, body);

const watch =
  (key: string): Action =>
  (client) =>
    new Promise<void>((resolve, reject) => {
      const stream = client.http('GET', `/v2/keys/${key}?wait=true&recursive=true&stream=true`, '', resolve);
      client.streams.push(stream);
      stream.until(({ hasLastValue }) => hasLastValue).catch(reject);
    });

const deleteTree = (options?: CaseOptions): Case => call('DELETE /v2/keys/*', 'app?recursive=true', options);

/** These cases end by deleting the tree. */
function treeCases(key: Text, body: Text = 'value=v'): Case[] {
  return [
    call('GET /v2/keys/*', 'app?recursive=true&sorted=true'),
    call('GET /v2/keys/*', 'app?recursive=true&quorum=true', { variant: 'quorum' }),
    call('HEAD /v2/keys/*', 'app?recursive=true'),
    call('PUT /v2/keys/*', key, { body }),
    call('POST /v2/keys/*', 'app', { body }),
    deleteTree(),
  ];
}

const deepKey =
  (top: string) =>
  (depth: number): string =>
    `app/${top}${'/d'.repeat(depth)}`;
const longKey =
  (n: number) =>
  (length: number): string =>
    `${keyOf(n, length)}`.slice(1);
const longValue = (length: number): string => `value=${encodeURIComponent('{"a": "é"}'.repeat(length / 10))}`;
const learnerId: Text = async (_, client) => (await idOf(client, 'learner')).toString(16);
const userJson = (user: string): string => JSON.stringify({ user, password: 'password', roles: ['app'] });
const roleJson = (role: string, count: number, field = 'permissions', first = 0): string => {
  const patterns = listOf(count, (n) => `${keyOf(first + n)}*`);
  return JSON.stringify({ role, [field]: { kv: { read: patterns, write: patterns } } });
};
const addUser = (user: string): Action => send('PUT /v2/auth/users/*', user, userJson(user));
const logIn =
  (user: string): Action =>
  async (client) => {
    client.authorization = `Basic ${btoa(`${user}:password`)}`;
  };
const enable = send('PUT /v2/auth/enable');
const enableAsRoot = inOrder(addUser('root'), logIn('root'), enable);

export const v2Dimensions: readonly Dimension[] = [
  {
    name: 'v2 keys',
    size: 5000,
    setUp: forEach((n) => put(`${keyOf(n)}`.slice(1), 'value=v&ttl=3600')),
    cases: [
      ...['machines', 'members', 'stats/store', 'stats/self', 'stats/leader'].map((path) =>
        call(`GET /v2/${path}`),
      ),
      call('HEAD /v2/machines'),
      call('POST /v2/members', '', {
        ...withLearner,
        body: (_, client) => JSON.stringify(learnerOf(client)),
        refusal: /409/,
      }),
      call('PUT /v2/members/*', learnerId, {
        ...withLearner,
        body: (_, { port }) => JSON.stringify({ peerURLs: [`http://localhost:${port}`] }),
      }),
      call('DELETE /v2/members/*', learnerId, { before: withLearner.before }),
      ...treeCases('app/key'),
    ],
  },
  { name: 'v2 directory depth', size: 500, setUp: put(deepKey('a')), cases: treeCases(deepKey('b')) },
  {
    name: 'v2 key length',
    size: 3000,
    setUp: (client, size) => repeat(1000, (n) => put(longKey(n))(client, size)),
    cases: treeCases(longKey(0)),
  },
  {
    name: 'v2 value length',
    size: 100_000,
    setUp: (client, size) => repeat(10, (n) => put(`app/${n}`, longValue)(client, size)),
    cases: treeCases('app/0', longValue),
  },
  {
    name: 'v2 watchers',
    size: 500,
    cases: [
      {
        ...call('PUT /v2/keys/*'),
        before: forEach(() => watch('app')),
        run: inOrder(put('app/key', `value=${LAST_VALUE}`), (client) => client.awaitLastValue()),
      },
      deleteTree({ before: forEach((n) => inOrder(put(`app/${n}`), watch(`app/${n}`))) }),
    ],
  },
  {
    name: 'v2 users',
    size: 200,
    setUp: inOrder(
      send('PUT /v2/auth/roles/*', 'app', roleJson('app', 100)),
      forEach((n) => addUser(`user${n}`)),
      enableAsRoot,
    ),
    cases: [
      call('GET /v2/auth/users'),
      call('GET /v2/auth/users/*', 'user0'),
      call('PUT /v2/auth/users/*', 'spare', { body: userJson('spare') }),
      call('DELETE /v2/auth/users/*', 'user0'),
      call('GET /v2/auth/enable'),
      call('DELETE /v2/auth/enable', '', { after: enable }),
      call('PUT /v2/auth/enable', '', { before: send('DELETE /v2/auth/enable') }),
    ],
  },
  {
    name: 'v2 permissions',
    size: 300,
    setUp: inOrder(
      send('PUT /v2/auth/roles/*', 'app', (size) => roleJson('app', size)),
      addUser('app'),
      enableAsRoot,
    ),
    cases: [
      call('PUT /v2/keys/*', (size) => `${keyOf(size - 1)}`.slice(1), {
        before: logIn('app'),
        after: logIn('root'),
      }),
      call('GET /v2/auth/roles'),
      call('GET /v2/auth/roles/*', 'app'),
      call('PUT /v2/auth/roles/*', 'app', { body: (size) => roleJson('app', 1, 'grant', size) }),
      call('DELETE /v2/auth/roles/*', 'app'),
    ],
  },
];
