/** `--max-request-bytes` and `--max-recv-bytes`. */
import type { Dial } from '@quorate/client';
import { connectGrpc, DEFAULT_CLIENT_LIMITS } from '@quorate/wire';
import { badArgs } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';

/** Opens channels that enforce both flags. @throws ExitError */
export function dialWithLimits(flags: Flags): Dial {
  const send = flags.int('max-request-bytes');
  const receive = flags.int('max-recv-bytes');
  if (send < 0 || receive < 0) throw badArgs('--max-request-bytes and --max-recv-bytes must not be negative');
  return (target, options) =>
    connectGrpc(target, {
      ...options,
      maxReceiveBytes: receive || options.maxReceiveBytes,
      limits: { ...options.limits, maxSendMessageBytes: send || DEFAULT_CLIENT_LIMITS.maxSendMessageBytes },
    });
}
