// Checks the figures in the tables of docs/reference/LIMITS.md against the constants. Shares of the memory are not covered.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MAX_KEY_FILE_BYTES } from '@quorate/admin';
import * as proto from '../../../packages/proto/dist/limits.js';
import * as dispatch from '../../../packages/server/dist/api/dispatch/limits.js';
import * as gateway from '../../../packages/server/dist/api/gateway/limits.js';
import * as v2 from '../../../packages/server/dist/api/v2/limits.js';
import * as v3 from '../../../packages/server/dist/api/v3/limits.js';
import * as config from '../../../packages/server/dist/config/limits.js';
import * as archive from '../../../packages/server/dist/maintenance/archive/limits.js';
import * as witness from '../../../packages/server/dist/maintenance/witness/limits.js';
import * as admission from '../../../packages/server/dist/member/admission/limits.js';
import * as member from '../../../packages/server/dist/member/limits.js';
import * as apply from '../../../packages/server/dist/state/apply/limits.js';
import * as auth from '../../../packages/server/dist/state/auth/limits.js';
import * as lease from '../../../packages/server/dist/state/lease/limits.js';
import * as membership from '../../../packages/server/dist/state/membership/limits.js';
import * as mvcc from '../../../packages/storage/dist/mvcc/limits.js';
import * as v2store from '../../../packages/v2store/dist/limits.js';
import * as wire from '../../../packages/wire/dist/limits.js';
import { projectRoot } from '../harness/process.ts';

const UNITS: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  million: 1e6,
  s: 1000,
};

/** The numbers in a cell, in bytes and milliseconds, without the divisors of `RAM/4` and `M/8`. */
function figuresOf(cell: string): number[] {
  return [...cell.matchAll(/(?<![\w/.,])(\d+(?:[.,]\d+)*)(?: (\w+))?/g)].map(
    ([, digits = '', unit = '']) => Number(digits.replaceAll(',', '')) * (UNITS[unit] ?? 1),
  );
}

test('LIMITS.md states the limits that the code has', () => {
  const { logTxnScanLimit, readTxnScanLimit } = dispatch;
  const expected: Readonly<Record<string, readonly number[]>> = {
    'Write request': [v3.defaultMaxRequestBytes],
    'Any gRPC request': [v3.requestOverheadBytes],
    'JSON gateway request': [gateway.JSON_BYTES_PER_MESSAGE_BYTE],
    'JSON values': [gateway.MAX_JSON_VALUES, gateway.MAX_TXN_JSON_VALUES],
    'Operations in a txn': [v3.defaultMaxTxnOps],
    'Nested txns': [proto.MAX_DECODE_DEPTH / 2],
    'Keys that a read-only txn': [readTxnScanLimit.keys, readTxnScanLimit.passes],
    'The same for other txns': [logTxnScanLimit.keys, logTxnScanLimit.passes],
    'Time that a `RangeStream`': [mvcc.heldScanGraceMs],
    'Time to commit': [member.REQUEST_TIMEOUT_BASE_MS],
    'Writes or reads in the': [admission.maxQueuedRequests],
    'Gateway requests that wait': [admission.maxWaitingCalls],
    'Watches per stream': [v3.maxWatchersPerStream],
    'Lease TTL': [lease.MAX_LEASE_TTL_SECONDS * 1000],
    'User or role name': [auth.MAX_NAME_BYTES],
    Password: [auth.MAX_PASSWORD_BYTES],
    'Simple tokens': [auth.MAX_SIMPLE_TOKENS],
    'A file for': [MAX_KEY_FILE_BYTES],
    'v3 store': [apply.DEFAULT_QUOTA_BYTES, config.MAX_RECOMMENDED_QUOTA_BYTES],
    Learners: [membership.MAX_LEARNERS],
    'Concurrent snapshot': [v3.maxSnapshots],
    'An error, or': [archive.MAX_S3_MESSAGE_BYTES],
    'A page of a listing': [archive.MAX_S3_LISTING_BYTES],
    'Empty pages': [archive.MAX_EMPTY_LISTING_PAGES],
    'An object of the archive': [archive.MAX_S3_OBJECT_BYTES, archive.MAX_HEAD_BYTES],
    'The witness record': [witness.MAX_WITNESS_OBJECT_BYTES],
    'Request body': [v2.maxFormBytes, v2.maxJsonBytes],
    'Event history': [v2store.eventHistoryCapacity, v2store.eventHistoryChars],
    'Events waiting': [v2store.watcherBufferCapacity],
    'One response': [wire.DEFAULT_LIMITS.maxSendMessageBytes + 1],
    'Request headers': [wire.DEFAULT_LIMITS.maxHeaderListBytes],
    'Partly received': [wire.DEFAULT_LIMITS.maxBufferedBytes],
    'Unread responses': [wire.DEFAULT_LIMITS.maxUntakenAnswerBytes],
    'Client pings': [wire.DEFAULT_LIMITS.keepaliveMinTimeMs],
  };
  const page = readFileSync(join(projectRoot, 'docs', 'reference', 'LIMITS.md'), 'utf8');
  const rows = [...page.matchAll(/^\| (.+?) \| (.+?) \|/gm)];
  const stated = Object.keys(expected).map((start) => [
    start,
    figuresOf(rows.find(([, what]) => what?.startsWith(start))?.[2] ?? ''),
  ]);
  assert.deepEqual(Object.fromEntries(stated), expected);
});
