// The one decision of a start: from the record, the files, the flags and what the peers said, whether this member starts, founds a
// cluster, joins one, waits or refuses. Nothing in this folder does I/O. ../DESIGN.md has the table and the reasons.
import { keepRefusal } from './lost-data.ts';
import type { Decision, Observation } from './observation.ts';
import type { OpenedData, StoppedData, Verdict } from './stored-data.ts';
import { judgeOpenedData, judgeRecovery } from './with-data.ts';
import { findIdentity } from './without-data.ts';

/** For a process that has no data, or cannot use it. */
export function decide(seen: Observation): Decision;
/** For a member whose data is open but whose Raft has not started, and for `etcdutl recover` before it changes anything. */
export function decide(seen: OpenedData | StoppedData): Verdict;
export function decide(seen: Observation | OpenedData | StoppedData): Decision | Verdict {
  if (!('stage' in seen)) return keepRefusal(seen, findIdentity(seen));
  return seen.stage === 'opened' ? judgeOpenedData(seen) : judgeRecovery(seen);
}
