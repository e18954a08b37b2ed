// v2 and v3 auth are separate. An operator who enables only one is told what the other API leaves open.
import type { Clock, Timer } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { Member } from '../../member/member.ts';
import { V2AuthState } from '../../state/auth/v2/state.ts';

const CHECK_INTERVAL_MS = 1_000;

const V2_IS_OPEN =
  'v3 auth is enabled but v2 auth is not: any client can read and write v2 keys; enable v2 auth or start with --enable-v2=false';
const V3_IS_OPEN =
  'v2 auth is enabled but v3 auth is not: any client can use the v3 API, including membership changes; enable v3 auth';

/** Warns at start and whenever such a state begins, until the member stops. */
export function warnAboutOpenApi(
  member: Pick<Member, 'auth' | 'v2' | 'isStopping' | 'onStopping'>,
  clock: Clock,
  logger: Logger,
): void {
  if (member.isStopping()) return;
  const v2 = new V2AuthState(member.v2);
  let previous: string | undefined;
  let timer: Timer;
  const check = (): void => {
    let warning: string | undefined;
    if (v2.enabled !== member.auth.enabled) warning = v2.enabled ? V3_IS_OPEN : V2_IS_OPEN;
    if (warning !== undefined && warning !== previous) logger.warn(warning);
    previous = warning;
    timer = clock.setTimer(CHECK_INTERVAL_MS, check);
  };
  check();
  member.onStopping(() => timer.cancel());
}
