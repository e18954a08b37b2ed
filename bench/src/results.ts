// bench/results.json: every round of each section, for the product code that it last measured.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { QUORATE_VERSION } from '@quorate/base';
import { root } from './programs.ts';

/** One figure, with a value for each round. */
export interface Series {
  readonly row: string;
  readonly name: string;
  readonly unit: string;
  readonly quorate: number[];
  /** The values of Go etcd or, with `--against`, of the other Quorate. */
  readonly go: number[];
}

export interface SectionResult {
  readonly date: string;
  readonly commit: string;
  /** A hash of the product's source. The oldest results have none. */
  readonly code?: string;
  /** The versions of Quorate and Go etcd. */
  readonly software: string;
  readonly machine: string;
  readonly command: string;
  /** Descriptions of the workloads as they were run. */
  readonly workloads: readonly string[];
  /** For each round, the share of CPU time that the hypervisor withheld. The oldest results have none. */
  readonly stealPercent?: readonly number[];
  readonly series: readonly Series[];
}

/** By section id. */
export type Results = Readonly<Record<string, SectionResult>>;

const FILE = join(root, 'bench', 'results.json');

export function readResults(): Results {
  return existsSync(FILE) ? (JSON.parse(readFileSync(FILE, 'utf8')) as Results) : {};
}

export function roundsOf(result: SectionResult | undefined): number {
  return Math.max(0, ...(result?.series.map(({ quorate }) => quorate.length) ?? []));
}

export function markOfEarlierVersion(result: SectionResult | undefined): string {
  const version = /^Quorate ([^,]+)/.exec(result?.software ?? '')?.[1] ?? QUORATE_VERSION;
  return version === QUORATE_VERSION ? '' : ` (measured on ${version})`;
}

/** Joins the rounds of equal figures, in order. */
export function joinSeries(series: readonly Series[]): Series[] {
  const joined = new Map<string, Series>();
  for (const one of series) {
    const key = `${one.row}: ${one.name}`;
    const { quorate = [], go = [] } = joined.get(key) ?? {};
    joined.set(key, { ...one, quorate: [...quorate, ...one.quorate], go: [...go, ...one.go] });
  }
  return [...joined.values()];
}

/**
 * What to store after a run. Rounds of the same code are never dropped, so nobody can repeat a run until it looks good.
 * @returns undefined if the same code was measured under other conditions
 */
export function pool(stored: SectionResult | undefined, run: SectionResult): SectionResult | undefined {
  if (stored === undefined || stored.code !== run.code) return run;
  const isComparable =
    (['software', 'machine', 'command'] as const).every((key) => stored[key] === run[key]) &&
    stored.workloads.every((workload) => run.workloads.includes(workload));
  if (!isComparable) return undefined;
  return {
    ...run,
    stealPercent: [...(stored.stealPercent ?? []), ...(run.stealPercent ?? [])],
    series: joinSeries([...stored.series, ...run.series]),
  };
}

/** Replaces one section and keeps the others, in the format that `npm run check` requires. */
export function saveResult(id: string, result: SectionResult): void {
  writeFileSync(FILE, JSON.stringify({ ...readResults(), [id]: result }, undefined, 2));
  execFileSync(join(root, 'node_modules', '.bin', 'biome'), ['format', '--write', FILE], { cwd: root });
}

/** The figures of a section whose `row: name` matches. */
export function findSeries(results: Results, id: string, pattern: RegExp): Series[] {
  return results[id]?.series.filter(({ row, name }) => pattern.test(`${row}: ${name}`)) ?? [];
}
