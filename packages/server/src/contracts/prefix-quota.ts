// What a member's prefix quotas show to the APIs and the metrics.
import { EtcdError, errors } from '@quorate/base';

export interface PrefixQuotaState {
  readonly prefix: Uint8Array;
  /** The prefix as the setting spells it. */
  readonly name: string;
  readonly used: Amount;
  /** Infinity where there is no limit. */
  readonly limit: Amount;
  /** Writes that exceeded a limit since this member started, whether or not they were refused. */
  readonly exceededWrites: number;
}

/** Live keys, and the bytes of their keys and values. */
export interface Amount {
  readonly keys: number;
  readonly bytes: number;
}

export interface PrefixQuotaReport {
  readonly isEnforced: boolean;
  /** In the order of the setting. */
  states(): PrefixQuotaState[];
}

/** It omits the usage, because the writer may have no permission for the other keys of the prefix. */
export class PrefixQuotaError extends EtcdError {
  constructor(name: string, limit: string) {
    const { code, message } = errors.prefixQuotaExceeded;
    super(code, `${message}: "${name}" is limited to ${limit}`);
  }
}
