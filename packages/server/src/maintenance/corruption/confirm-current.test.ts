import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlarmType } from '@quorate/proto';
import { confirmCurrent } from './confirm-current.ts';

test('a CORRUPT alarm stops a backup if it names the member or none', async () => {
  const confirmWithAlarmFor = (memberID: bigint): Promise<void> =>
    confirmCurrent({
      memberId: 1n,
      alarms: () => [{ memberID, alarm: AlarmType.CORRUPT }],
      readBarrier: (sink) => sink.ready(),
    });
  for (const memberID of [0n, 1n]) await assert.rejects(confirmWithAlarmFor(memberID), /CORRUPT/);
  await confirmWithAlarmFor(2n);
});
