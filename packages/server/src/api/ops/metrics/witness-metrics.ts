// quorate_witness_*: present only with --witness-url.
import { WITNESS_PROBLEMS, WITNESS_STATES, type WitnessStatus } from '../../../contracts/witness.ts';
import type { Exposition } from './exposition.ts';

export function addWitnessMetrics(page: Exposition, status: () => WitnessStatus | undefined): void {
  if (status() === undefined) return;
  page.gauges('quorate_witness_state', '1 for the state of the pair as this member sees it.', () =>
    WITNESS_STATES.map((state) => [{ state }, Number(state === status()?.state)]),
  );
  page.gauges('quorate_witness_problem', '1 for the reason why this member could not go on alone.', () =>
    WITNESS_PROBLEMS.map((reason) => [{ reason }, Number(reason === status()?.problem)]),
  );
  page.gauge('quorate_witness_alone', 'Whether this member is a quorum by itself.', () =>
    Number(status()?.isAlone === true),
  );
  page.gauges(
    'quorate_witness_holder_since_timestamp_seconds',
    "When this member or its peer took the witness's record. Absent while the record is free.",
    () => {
      const holder = status()?.holder;
      return holder === undefined ? [] : [[{ member: holder.id.toString(16) }, holder.sinceMs / 1000]];
    },
  );
}
