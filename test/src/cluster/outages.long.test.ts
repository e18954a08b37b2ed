// Drawn outages on real processes. If this build fails or needs help, the same script runs on the last release and on Go etcd.
// A pair with a witness is compared with one without instead.
// TEST_ROUNDS and TEST_SEED choose the seeds. TEST_OUTAGE replaces them, and TEST_RELEASE puts the last release in this build's place.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import {
  compareEndings,
  comparePairs,
  describeEnding,
  drawOutage,
  drawPairOutage,
  type Ending,
  isWhole,
  judgeOutage,
  withoutWitness,
} from '@quorate/simulator';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { launch } from '../harness/launch.ts';
import { roundsOr, seedOr } from '../harness/settings.ts';
import { GO_ETCD, LAST_RELEASE, missing, released } from '../harness/tools.ts';
import type { Build } from './outages/site.ts';

const MAIN = fileURLToPath(new URL('outages/main.js', import.meta.url));
/** An expired lease, two lost disks, and mounts that only a restart renews. */
const USUAL_SEEDS = [64, 121, 208];
/** Every such seed also draws an outage of a pair with a witness. */
const PAIR_EVERY = 5;

const subject = (process.env['TEST_RELEASE'] || 'this build') as Build;
const others = ([LAST_RELEASE, 'Go etcd'] as const).filter((build) => build !== subject);
const skip = noIsolation || missing('nsenter', 'openssl', GO_ETCD, released('bin/etcd'));

function chooseScripts(): [name: string, script: string][] {
  const given = process.env['TEST_OUTAGE'];
  if (given) return [[given, given]];
  const drawn = Array.from({ length: roundsOr(seedOr(0) > 0 ? 1 : 0) }, (_, at) => seedOr(1) + at);
  const named =
    (draw: (seed: number) => string) =>
    (seed: number): [string, string] => [`seed ${seed}: ${draw(seed)}`, draw(seed)];
  if (drawn.length === 0) return USUAL_SEEDS.map(named(drawOutage));
  const pairs = drawn.filter((seed) => subject !== 'Go etcd' && seed % PAIR_EVERY === 0);
  return [...drawn.map(named(drawOutage)), ...pairs.map(named(drawPairOutage))];
}

describe('a cluster that can come back does', { concurrency: 3, skip }, () => {
  for (const [name, script] of chooseScripts()) {
    test(name, async (t) => {
      const timelines: string[] = [];
      const perform = async (build: Build, maxHelp?: number, text = script): Promise<Ending> => {
        const child = launch(t, ...isolated(process.execPath, [MAIN, build, text, `${maxHelp ?? ''}`]));
        await child.exited;
        assert.equal(await child.ended, 0, `${build}: ${child.stderr}`);
        const ending = JSON.parse(child.stdout) as Ending;
        t.diagnostic(`${build}: ${describeEnding(ending)}`);
        timelines.push(child.stderr);
        return ending;
      };
      const failures: string[] = [];
      const report = (checker: string, message: string): void => void failures.push(`${checker}: ${message}`);
      const own = await perform(subject);
      judgeOutage(own, report);
      // Another build can beat a whole cluster only with less help.
      const maxHelp = isWhole(own) ? own.help.length - 1 : undefined;
      const plain = withoutWitness(script);
      for (const build of maxHelp === -1 ? [] : plain === script ? others : [subject]) {
        const other = await perform(build, maxHelp, plain);
        if (plain === script) compareEndings(own, other, build, report);
        else comparePairs(own, other, report);
      }
      assert.ok(failures.length === 0, [...failures, timelines[0]].join('\n'));
    });
  }
});
