// What an empty member costs.
import type { Workload } from '../workload.ts';

export const start: Workload = {
  name: 'empty member',
  what: 'from starting the process until `/health` succeeds',
  run: async (server) => [
    { name: 'restart', unit: 's', value: await server.restart() },
    { name: 'RSS', unit: 'MiB', value: server.rssMb() },
  ],
};
