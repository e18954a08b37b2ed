// Repeatedly kills a member at random moments, on the same data: under load, during compactions and defragmentations, and during
// recovery. After each start, it verifies that nothing acknowledged was lost.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { initialCluster, TestMember } from '../harness/member.ts';
import { READY_MESSAGE, START_TIMEOUT_MS, temporaryDirectory } from '../harness/process.ts';
import { random } from '../harness/random.ts';
import { Ledger } from './ledger.ts';
import { startLoad } from './load.ts';
import { verify } from './verify.ts';

/** The length and intensity of a run. */
export interface KillOptions {
  readonly cycles: number;
  /** Longest time under load before the kill, in ms. */
  readonly maxLoadMs: number;
  readonly args?: readonly string[];
  onCycle?(cycle: number, report: string): void;
}

/** The result of a run. */
export interface KillReport {
  readonly cycles: number;
  /** The kills that hit a member before it served. */
  readonly duringStart: number;
  /** The kills that hit a member during a defragmentation. */
  readonly duringDefragmentation: number;
  readonly writes: number;
  readonly acknowledged: number;
}

/** The run starts on new data after this many cycles, so that verification does not grow without bound. */
const CYCLES_PER_DATA = 25;
/** The probability that a kill is followed by another during the restart, and the latest time of that kill after the launch. */
const START_KILLS = 0.25;
const START_KILL_MS = 400;

/** Runs the cycles. @throws Error at the first violation, with the member's log; its data are kept */
export async function runKillCycles(options: KillOptions): Promise<KillReport> {
  const report = { cycles: 0, duringStart: 0, duringDefragmentation: 0, writes: 0, acknowledged: 0 };
  for (let left = options.cycles; left > 0; left -= CYCLES_PER_DATA)
    await runOnOneDirectory(options, Math.min(CYCLES_PER_DATA, left), report);
  return report;
}

async function kill(member: TestMember): Promise<void> {
  assert.equal(await member.child.end('SIGKILL'), 'SIGKILL', 'the member ended by itself');
}

async function runOnOneDirectory(
  options: KillOptions,
  cycles: number,
  report: { -readonly [K in keyof KillReport]: KillReport[K] },
): Promise<void> {
  const directory = temporaryDirectory();
  const ledger = new Ledger();
  const member = await TestMember.create('m', 'ours', `${directory.path}/data`);
  const isReady = (): boolean => member.log.includes(READY_MESSAGE);
  const start = (giveUpAfterMs = Number.POSITIVE_INFINITY): Promise<void> => {
    member.log = '';
    member.start([...initialCluster([member]), ...(options.args ?? [])]);
    const giveUpAtMs = performance.now() + giveUpAfterMs;
    return member.child.waitFor(
      'its start',
      () => isReady() || performance.now() > giveUpAtMs,
      START_TIMEOUT_MS,
    );
  };
  let verified = 0;
  try {
    await start();
    for (let kills = 0; kills < cycles;) {
      const load = await startLoad(member.clientPort, ledger);
      await sleep(random() * options.maxLoadMs);
      await kill(member);
      await load.finished;
      kills++;
      for (; kills < cycles && random() < START_KILLS; kills++) {
        await start(random() * START_KILL_MS);
        await kill(member);
        if (!isReady()) report.duringStart++;
      }
      await start();
      const found = await verify(member.clientPort, ledger);
      report.cycles += kills - verified;
      verified = kills;
      options.onCycle?.(
        report.cycles,
        `revision ${found.revision}, ${found.events} events, ${ledger.acknowledged} acknowledged`,
      );
    }
    report.writes += ledger.writes.length;
    report.acknowledged += ledger.acknowledged;
    report.duringDefragmentation += ledger.defragmentations.begun - ledger.defragmentations.ended;
  } catch (cause) {
    await member.end('SIGKILL');
    throw new Error(`${String(cause)}\nIts data are in ${directory.path}, its log:\n${member.log}`, {
      cause,
    });
  }
  await member.end('SIGKILL');
  directory.dispose();
}
