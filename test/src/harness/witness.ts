// Observes a pair with a witness from outside: through its members' peer ports, and in its bucket.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { eventually } from '@quorate/base/testing';
import type { TestMember } from './member.ts';

type Peer = Pick<TestMember, 'peerURL'>;

interface WitnessReport {
  readonly isHolder?: boolean;
  readonly problem?: string;
  readonly registration?: { readonly id: string };
}

/** The fields of the record that tests need. IDs are hexadecimal. */
export interface WitnessRecord {
  readonly registration: { readonly id: string };
  readonly holder?: { readonly id: string };
}

/** The witness's part of a plaintext member's peer report. */
export async function witnessReportOf({ peerURL }: Peer): Promise<WitnessReport | undefined> {
  // Outside loopback, the headers of `fetch` are those of a browser, which a peer port refuses.
  const request = get(`${peerURL}/members/history`, { signal: AbortSignal.timeout(5000), agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const body = await text(response);
  assert.equal(response.statusCode, 200);
  return (JSON.parse(body) as { witness?: WitnessReport }).witness;
}

/** Waits until each member reports that it could go on alone, and that it does not hold the record. */
export async function untilProtected(pair: readonly Peer[]): Promise<void> {
  await eventually('the pair to be protected', 60_000, async () => {
    const reports = await Promise.all(pair.map(witnessReportOf));
    const isProtected = reports.every(
      (report) =>
        report?.registration !== undefined && report.isHolder === false && report.problem === undefined,
    );
    assert.ok(isProtected, JSON.stringify(reports));
    return true;
  });
}

/** @param objects those of a bucket that one cluster uses */
export function recordIn(objects: ReadonlyMap<string, Uint8Array>): WitnessRecord | undefined {
  const bytes = [...objects].find(([key]) => key.endsWith('.record'))?.[1];
  return bytes && (JSON.parse(Buffer.from(bytes).toString().split('\n')[1] ?? '') as WitnessRecord);
}
