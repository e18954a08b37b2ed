// bench/results.json: every round of the latest measurement of each section.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './programs.ts';
import { median } from './statistics.ts';

/** One figure, with a value for each round. */
export interface Series {
  readonly row: string;
  readonly name: string;
  readonly unit: string;
  readonly quorate: number[];
  readonly go: number[];
}

export interface SectionResult {
  readonly date: string;
  readonly commit: string;
  /** The versions of Quorate and Go etcd. */
  readonly software: string;
  readonly machine: string;
  readonly command: string;
  /** Descriptions of the workloads as they were run. */
  readonly workloads: readonly string[];
  readonly series: readonly Series[];
}

/** By section id. */
export type Results = Readonly<Record<string, SectionResult>>;

const FILE = join(root, 'bench', 'results.json');

export function readResults(): Results {
  return existsSync(FILE) ? (JSON.parse(readFileSync(FILE, 'utf8')) as Results) : {};
}

/** Replaces one section and keeps the others. */
export function saveResult(id: string, result: SectionResult): void {
  const json = JSON.stringify({ ...readResults(), [id]: result }, undefined, 2);
  const compact = json.replace(
    /\[\n([-\d\s.,]+)\]/g,
    (_, numbers: string) => `[${numbers.trim().replace(/\s+/g, ' ')}]`,
  );
  writeFileSync(FILE, `${compact}\n`);
}

/** The first figure of a section whose `row: name` matches. */
export function findSeries(results: Results, id: string, pattern: RegExp): Series | undefined {
  return results[id]?.series.find(({ row, name }) => pattern.test(`${row}: ${name}`));
}

/** Quorate ÷ Go etcd, or NaN if one was not measured. */
export function ratioOf({ quorate, go }: Series): number {
  return median(quorate) / median(go);
}

/** Above 1 where Quorate is better, whatever the unit. */
export function advantageOf(series: Series): number {
  return series.unit.endsWith('/s') ? ratioOf(series) : 1 / ratioOf(series);
}
