// A simulated run whose setting `runbook` is an outage, or `outage` or `pair-outage` for a drawn one.
import type { SimSettings } from '../../settings.ts';
import type { Report } from '../../violation.ts';
import type { SimResult } from '../../world.ts';
import { HealWorld } from '../heal-world.ts';
import { CALM } from '../runbooks/compare.ts';
import { comparePairs, type Ending, isWhole, judgeOutage } from './judge.ts';
import { performOutage } from './perform.ts';
import { drawOutage, drawPairOutage, isOutage, parseOutage, withoutWitness } from './script.ts';
import { simOutageSite } from './sim-site.ts';

/**
 * The product's default. A small count would cause false alarms: a member cannot see into a Raft snapshot, so it assumes that a
 * newer one holds newer writes.
 */
const SNAPSHOT_COUNT = 100_000;

const DRAWS: Readonly<Record<string, (seed: number) => string>> = {
  outage: drawOutage,
  'pair-outage': drawPairOutage,
};

export const isOutageSearch = (runbook: string): boolean =>
  Object.hasOwn(DRAWS, runbook) || isOutage(runbook);

export function searchOutage(seed: number, drawn: SimSettings, onTrace?: (line: string) => void): SimResult {
  const script = DRAWS[drawn.runbook]?.(seed) ?? drawn.runbook;
  const run = (text: string, judge: (ending: Ending, report: Report) => void): SimResult => {
    const world = outageWorld(seed, drawn, onTrace);
    const trace = (line: string): void => world.trace('operator', line);
    return world.run(async () => {
      const { setup, events } = parseOutage(text);
      trace(text);
      for (const { verb } of events) world.count(`event ${verb}`);
      const ending = await performOutage(simOutageSite(world, setup), text, trace);
      for (const remedy of ending.help) world.count(`remedy: ${remedy}`);
      judge(ending, world.report);
    });
  };
  const endings: Ending[] = [];
  const result = run(script, (ending, report) => {
    endings.push(ending);
    judgeOutage(ending, report);
  });
  let { violation } = result;
  const [own] = endings;
  // Nothing can beat a cluster that is whole without help.
  if (own !== undefined && withoutWitness(script) !== script && (!isWhole(own) || own.help.length > 0))
    violation ??= run(withoutWitness(script), (plain, report) => comparePairs(own, plain, report)).violation;
  return {
    ...result,
    violation: violation && { ...violation, message: `outage: ${script}\n${violation.message}` },
  };
}

function outageWorld(seed: number, drawn: SimSettings, onTrace?: (line: string) => void): HealWorld {
  const world = new HealWorld(
    seed,
    { ...drawn, ...CALM, selfHeal: true, snapshotCount: SNAPSHOT_COUNT },
    onTrace,
  );
  world.delaysFirstPoll = true;
  return world;
}
