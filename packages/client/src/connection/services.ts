/** What keyspaces and recipes need of a client. */
import type { MessageInit, WatchCreateRequest } from '@quorate/proto';
import type { Kv } from './kv.ts';
import type { Leases } from './lease.ts';
import type { Watch, WatchOptions } from './watch.ts';

export interface Services {
  readonly kv: Kv;
  readonly lease: Leases;
  /** The default deadline of requests. */
  readonly timeoutMs: number | undefined;
  /** Aborts when the client is closed. */
  readonly closeSignal: AbortSignal;
  watch(request: MessageInit<WatchCreateRequest>, options: WatchOptions): Watch;
}
