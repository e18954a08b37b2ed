// A run with the setting `runbook`: the same steps in two worlds, without --self-heal and with it.
import type { SimSettings } from '../../settings.ts';
import type { Violation } from '../../violation.ts';
import type { SimResult } from '../../world.ts';
import { HealWorld } from '../heal-world.ts';
import { judgeInvariants, judgeRunbook, type Outcome } from './judge.ts';
import { performRunbook } from './perform.ts';
import { SimSite } from './sim-site.ts';
import { drawRunbook } from './steps.ts';

/** Settings under which no message is lost or late, so that the two runs differ only in --self-heal. */
export const CALM = {
  loss: 0,
  duplication: 0,
  reordering: false,
  networkMinMs: 0.1,
  networkMeanMs: 1,
  syncMeanMs: 0,
  corruptCheckMs: 0,
  archive: false,
  walSegmentBytes: 16_384,
};

export function compareRunbook(
  seed: number,
  settings: SimSettings,
  onTrace?: (line: string) => void,
): SimResult {
  const runbook = settings.runbook === 'drawn' ? drawRunbook(seed) : settings.runbook;
  const outcomes: Outcome[] = [];
  const run = (selfHeal: boolean): SimResult => {
    const world = new HealWorld(seed, { ...settings, ...CALM, selfHeal }, onTrace);
    return world.run(async () => {
      world.trace('operator', `${selfHeal ? 'with' : 'without'} --self-heal: ${runbook}`);
      const outcome = await performRunbook(new SimSite(world), runbook, ({ verb, hosts, variant }) => {
        world.trace('operator', `${verb} ${hosts} ${variant}`);
        world.count(`step ${verb}`);
      });
      for (const [host, { keys, members }] of outcome.views)
        world.trace('operator', `host ${host} has ${members.length} members and ${keys}`);
      for (const [host, words] of outcome.lastWords) world.trace('operator', `host ${host} says: ${words}`);
      world.count(
        outcome.lastWords.size === 0 ? 'ends with every host serving' : 'ends with a host that waits',
      );
      if (!selfHeal) judgeInvariants(outcome, world.report);
      if (outcomes.push(outcome) === 2) judgeRunbook(outcomes[0]!, outcome, world.report);
    });
  };
  const plain = run(false);
  const result = plain.violation === undefined ? run(true) : plain;
  const violation: Violation | undefined = result.violation && {
    ...result.violation,
    message: `${result.violation.message}\n    runbook: ${runbook}`,
  };
  return { ...result, violation };
}
