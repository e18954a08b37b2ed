// etcd's own way into a cluster: --initial-cluster or discovery at the first start, and the WAL afterwards. There is one attempt.
import type { Route, StartSettings } from '../route.ts';

export function flagsRoute(settings: StartSettings = {}): Route {
  return {
    heals: () => false,
    next: async ({ failure }) => {
      if (failure !== undefined) throw failure;
      return { settings, reportsEarlyFailure: true, complete: async () => {} };
    },
  };
}
