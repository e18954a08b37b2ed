// Keeps validated configuration in memory and follows its changes. Needs a member on 127.0.0.1:2379.
import { EtcdClient } from 'quorate/client';
import { z } from 'zod';

const Limits = z.object({ requestsPerSecond: z.number().positive(), burst: z.number().default(10) });

await using etcd = new EtcdClient();
const limits = etcd.namespace('examples/limits/').json(Limits);
await limits.put('api', { requestsPerSecond: 100 });

await using config = await limits.liveMap('', {
  onChange: (map) => console.log('limits of the API:', map.get('api')),
});

// An operator raises the limit, usually from another process.
const revision = await limits.put('api', { requestsPerSecond: 500 });
await config.waitFor(() => config.revision >= revision);
