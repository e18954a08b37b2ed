// Makes a failure smaller: leaves out small limits, rests, kinds of faults and operations, clients, time and single faults, as
// long as the same checker still fails.
import { drawSettings, type GivenSettings, type SimSettings } from './settings.ts';
import { simulate } from './simulate.ts';
import type { SimResult } from './world.ts';

export interface Shrunk {
  readonly settings: SimSettings;
  readonly result: SimResult;
  readonly runs: number;
}

export interface ShrinkOptions {
  /** Bound on the attempts. */
  readonly maxRuns?: number;
  /** Runs a simulation. */
  readonly run?: (seed: number, settings: SimSettings) => Promise<SimResult>;
}

const MAX_RUNS = 150;

export async function shrink(
  seed: number,
  given: GivenSettings,
  failure: SimResult,
  options: ShrinkOptions = {},
): Promise<Shrunk> {
  const { maxRuns = MAX_RUNS, run = (one, settings) => simulate(one, { settings }) } = options;
  let settings = drawSettings(seed, given);
  let result = failure;
  let runs = 0;
  const checker = failure.violation?.checker;
  const attempt = async (change: Partial<SimSettings>): Promise<boolean> => {
    if (runs >= maxRuns) return false;
    runs++;
    const candidate = { ...settings, ...change };
    const outcome = await run(seed, candidate);
    if (outcome.violation?.checker !== checker) return false;
    settings = candidate;
    result = outcome;
    return true;
  };
  /** Tries to end the run just after the time of the failure. */
  const cut = async (): Promise<void> => {
    const endMs = Math.ceil(result.violation?.atMs ?? settings.durationMs) + 1;
    if (endMs < settings.durationMs) await attempt({ durationMs: endMs });
  };

  const { burstMs, restMs } = settings;
  if (restMs > 0) {
    const busyMs = (settings.durationMs * burstMs) / (burstMs + restMs);
    await attempt({ restMs: 0, durationMs: busyMs });
  }
  await cut();
  await leaveOut(Object.entries(settings.smallLimits), (kept) =>
    attempt({ smallLimits: Object.fromEntries(kept) }),
  );
  await attempt({ watchers: 0 });
  for (const kind of Object.keys(settings.faults) as (keyof SimSettings['faults'])[]) {
    if (settings.faults[kind] > 0) await attempt({ faults: { ...settings.faults, [kind]: 0 } });
  }
  for (const kind of Object.keys(settings.operations) as (keyof SimSettings['operations'])[]) {
    if (settings.operations[kind] > 0) await attempt({ operations: { ...settings.operations, [kind]: 0 } });
  }
  for (const calmer of [{ loss: 0 }, { duplication: 0 }, { reordering: false }, { clockDrift: 0 }]) {
    if (Object.entries(calmer).some(([name, value]) => settings[name as keyof SimSettings] !== value))
      await attempt(calmer);
  }
  for (const clients of [1, 2, 4]) if (clients < settings.clients && (await attempt({ clients }))) break;
  await cut();
  await leaveOutFaults();
  await cut();
  return { settings, result, runs };

  async function leaveOutFaults(): Promise<void> {
    const struck = [...result.counts].reduce(
      (sum, [name, count]) => sum + (name.startsWith('fault ') ? count : 0),
      0,
    );
    const skipped = new Set(settings.skipFaults);
    const left = Array.from({ length: struck + skipped.size }, (_, number) => number).filter(
      (number) => !skipped.has(number),
    );
    await leaveOut(left, (_, part) => attempt({ skipFaults: [...settings.skipFaults, ...part] }));
  }
}

/** Tries without all items, then without halves and quarters, down to single items: most items are irrelevant to the failure. */
async function leaveOut<Item>(
  items: readonly Item[],
  stillFails: (kept: Item[], part: Item[]) => Promise<boolean>,
): Promise<void> {
  let left = items;
  for (let size = left.length; size >= 1; size = Math.floor(size / 2)) {
    for (let at = 0; at < left.length;) {
      const kept = left.toSpliced(at, size);
      if (await stillFails(kept, left.slice(at, at + size))) left = kept;
      else at += size;
    }
  }
}

/**
 * The profile of a run, and the settings that differ from those that its seed draws for that profile. Weights of 0 are left out,
 * because an omitted weight means 0.
 */
export function changedSettings(seed: number, settings: SimSettings): GivenSettings {
  const drawn: Readonly<Record<string, unknown>> = { ...drawSettings(seed, { profile: settings.profile }) };
  // Always list these, because the drawn values of `tenants` and `drawnShare` depend on which other settings are given.
  const isKept = (name: string): boolean => ['profile', 'tenants', 'drawnShare'].includes(name);
  const changed = Object.entries(settings).filter(
    ([name, value]) => isKept(name) || JSON.stringify(value) !== JSON.stringify(drawn[name]),
  );
  return Object.fromEntries(
    changed.map(([name, value]) => [
      name,
      name === 'faults' || name === 'operations' ? withoutZeros(value) : value,
    ]),
  );
}

function withoutZeros(weights: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(weights).filter(([, weight]) => weight > 0));
}
