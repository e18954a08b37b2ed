// The local, untracked ledger of campaigns: one JSON line per passed portion, with a hash of the code that it ran.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

const RECORDS = fileURLToPath(new URL('../../../.cache/campaigns.jsonl', import.meta.url));

export interface PortionRecord {
  readonly campaign: string;
  /** Which of its portions, from 0 on: what random numbers begin with. */
  readonly portion: number;
  /** Seeds, kills, inputs. */
  readonly amount: number;
  /** See `codeOf`. */
  readonly code: string;
  readonly figures: Readonly<Record<string, number>>;
}

export function readRecords(): PortionRecord[] {
  if (!existsSync(RECORDS)) return [];
  const lines = readFileSync(RECORDS, 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as PortionRecord);
}

export function appendRecord(record: PortionRecord): void {
  mkdirSync(dirname(RECORDS), { recursive: true });
  appendFileSync(RECORDS, `${JSON.stringify(record)}\n`);
}

export function amountOf(records: readonly PortionRecord[]): number {
  return records.reduce((sum, { amount }) => sum + amount, 0);
}
