import type { TcpNetConnectOpts } from 'node:net';
import { ADDRESS_ATTEMPT_MS } from '../limits.ts';
import { lookupHost } from './host-lookup.ts';

/** How every outgoing connection finds and tries the addresses of a host. */
export const DIAL_OPTIONS: Pick<TcpNetConnectOpts, 'lookup' | 'autoSelectFamilyAttemptTimeout'> = {
  lookup: lookupHost,
  autoSelectFamilyAttemptTimeout: ADDRESS_ATTEMPT_MS,
};
