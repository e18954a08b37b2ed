import assert from 'node:assert/strict';
import { url } from 'node:inspector';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Profile } from 'pprof-format';
import { encodeCpuProfile } from './encode.ts';
import { openProfiler } from './profiler.ts';

function stacksOf(gzipped: Buffer): [stack: string, value: number][] {
  const { sample, function: functions, stringTable } = Profile.decode(gunzipSync(gzipped));
  const nameOf = (id: unknown) => stringTable.strings[Number(functions[Number(id) - 1]?.name)];
  return sample.map(({ locationId, value }) => [locationId.map(nameOf).join(' < '), Number(value.at(-1))]);
}

test('a CPU profile has neither idle time nor the sources of regular expressions', async () => {
  const node = (id: number, functionName: string, hitCount: number, ...children: number[]) => ({
    id,
    hitCount,
    children,
    callFrame: { functionName, scriptId: '1', url: '', lineNumber: id, columnNumber: 0 },
  });
  const nodes = [
    node(1, '(root)', 0, 2, 3),
    node(2, '(idle)', 9),
    node(3, 'put', 1, 4),
    node(4, 'RegExp: ^key', 2),
  ];
  assert.deepEqual(stacksOf(await encodeCpuProfile({ nodes, startTime: 0, endTime: 1 }, 10)), [
    ['put', 1e7],
    ['RegExp < put', 2e7],
  ]);
});

test('a heap profile names who allocated, without the data or a port, also after another member has closed it', async (t) => {
  const [first, second] = await Promise.all([openProfiler(), openProfiler()]);
  t.after(second.close);
  first.close();
  first.close();
  const hoard = (): string[] => new Array(3e6).fill('MARK');
  const kept = hoard();
  const profile = await second.profiler.heap();
  assert.ok(stacksOf(profile).some(([stack, bytes]) => stack.includes('hoard') && bytes >= 4 * kept.length));
  assert.ok(!gunzipSync(profile).includes('MARK'));
  assert.equal(url(), undefined);
});
