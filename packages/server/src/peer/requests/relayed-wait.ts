// A process that does not serve clients says why in its response to each poll for its report. Its peers pass that on in their metrics,
// because its client ports are closed, and neither a browser nor `doctor` under peer TLS can read its peer port.
import type { HttpResponse } from '@quorate/wire';
import type { LifecycleView } from '../../contracts/lifecycle.ts';
import { type Headers, headerText } from '../http/headers.ts';
import { MAX_RELAYED_WAIT_CHARS } from '../limits.ts';

const HEADER = 'x-quorate-wait';

export interface RelayedWait {
  readonly state: string;
  readonly reason: string;
}

export function announceWait(response: HttpResponse, { name, reason }: LifecycleView): void {
  if (name === 'serving' || name === 'stopped') return;
  response.setHeader(
    HEADER,
    Buffer.from(`${name} ${reason}`.slice(0, MAX_RELAYED_WAIT_CHARS)).toString('base64'),
  );
}

export function waitIn(headers: Headers): RelayedWait | undefined {
  const [, state, reason = ''] =
    /^(\w+) (\P{Cc}*)$/u.exec(Buffer.from(headerText(headers, HEADER), 'base64').toString()) ?? [];
  return state === undefined ? undefined : { state, reason };
}
