// The witness's record, and the witness's part of a peer's report. The input is the JSON of either.
import assert from 'node:assert/strict';
import { crc32c } from '@quorate/host';
import { encodeRecord, parseRecord } from '../../../../packages/server/dist/member/witness/record.js';
import { encodeReport, parseReport } from '../../../../packages/server/dist/peer/requests/report.js';
import { type FuzzTarget, text } from '../target.ts';

const REGISTRATION = '"registration":{"id":"de2da69be11c8346","index":7,"pair":["1a","2b"]}';
const REPORT =
  '{"memberId":"1","clusterId":"2","uptimeMs":0,"started":[],"leaderId":"0","term":1,"appliedIndex":1,"appliedTerm":1,"witness":';

function run(input: Buffer): void {
  const json = input.toString('utf8');
  const record = parseRecord(text(`quorate-witness 1 ${crc32c(text(json)).toString(16)}\n`, json, '\n'));
  if (record !== undefined) {
    assert.deepEqual(parseRecord(encodeRecord(record, '')), record);
    assert.ok(Number.isFinite(new Date(record.holder?.sinceMs ?? 0).getTime()));
  }
  const report = parseReport(`${REPORT}${json}}`);
  if (report !== undefined) assert.deepEqual(parseReport(encodeReport(report))?.witness, report.witness);
}

export const targets: readonly FuzzTarget[] = [
  {
    name: 'peer-witness',
    run,
    maxBytes: 1024,
    memoryBytes: 1 << 20,
    seeds: () => [
      text(
        `{"history":"a",${REGISTRATION},"holder":{"id":"1a","sinceMs":8600000000000000},"floor":{"index":9,"term":2,"revision":3}}`,
      ),
      text(
        `{"serial":1,"probe":"a","peerProbe":"b",${REGISTRATION},"appliedIndex":9,"isHolder":true,"problem":"copy"}`,
      ),
    ],
    words: ['null', '[', ']', '{', '}', '1e400', '-1', '"\\n"', '"holder":', '"pair":', '"__proto__":'],
  },
];
