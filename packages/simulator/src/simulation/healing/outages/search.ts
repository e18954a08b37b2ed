// A simulated run whose setting `runbook` is an outage, or `outage` for a drawn one.
import type { SimSettings } from '../../settings.ts';
import type { SimResult } from '../../world.ts';
import { HealWorld } from '../heal-world.ts';
import { CALM } from '../runbooks/compare.ts';
import { judgeOutage } from './judge.ts';
import { performOutage } from './perform.ts';
import { drawOutage, parseOutage } from './script.ts';
import { simOutageSite } from './sim-site.ts';

/**
 * The product's default. A small count would cause false alarms: a member cannot see into a Raft snapshot, so it assumes that a
 * newer one holds newer writes.
 */
const SNAPSHOT_COUNT = 100_000;

export function searchOutage(seed: number, drawn: SimSettings, onTrace?: (line: string) => void): SimResult {
  const script = drawn.runbook === 'outage' ? drawOutage(seed) : drawn.runbook;
  const settings = { ...drawn, ...CALM, selfHeal: true, snapshotCount: SNAPSHOT_COUNT };
  const world = new HealWorld(seed, settings, onTrace);
  world.delaysFirstPoll = true;
  const trace = (line: string): void => world.trace('operator', line);
  const { violation, ...result } = world.run(async () => {
    const { setup, events } = parseOutage(script);
    trace(script);
    for (const { verb } of events) world.count(`event ${verb}`);
    const ending = await performOutage(simOutageSite(world, setup), script, trace);
    for (const remedy of ending.help) world.count(`remedy: ${remedy}`);
    judgeOutage(ending, world.report);
  });
  return {
    ...result,
    violation: violation && { ...violation, message: `outage: ${script}\n${violation.message}` },
  };
}
