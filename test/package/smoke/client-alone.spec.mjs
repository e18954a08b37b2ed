// Needs a new member on the default port, with the v2 API.
import { EtcdClient, V2Client } from '@quorate/client';
import { useClient } from './dom.cjs';

test('the client alone works in a DOM environment', async () => {
  expect(typeof document).toBe('object');
  const client = new EtcdClient();
  try {
    await useClient(client);
  } finally {
    await client.close();
  }
  const { keys } = new V2Client({ endpoints: ['http://127.0.0.1:2379'] });
  await keys.set('/a b', 'c&d', { ttl: 60 });
  expect((await keys.get('/a b')).node.value).toBe('c&d');
}, 120_000);
