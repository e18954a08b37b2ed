// Uses the client and a test member under fake timers. `runner` is `jest` or `vi`, set up as the guide says.
const assert = require('node:assert/strict');

const MINUTE_MS = 60_000;

exports.underFakeTimers = async (runner, { startTestMember }) => {
  runner.setSystemTime(new Date('2040-01-01T05:00:00Z'));
  const { client, stop } = await startTestMember();
  try {
    const map = await client.liveMap();
    await client.withLock('lock', async () => {
      let hasFired = false;
      setTimeout(() => (hasFired = true), 10 * MINUTE_MS);
      runner.advanceTimersByTime(10 * MINUTE_MS);
      assert.ok(hasFired);
      await client.put('brief', '1', { ttlSeconds: 2 });
    });
    await map.waitFor(() => map.has('brief'));
    await map.waitFor(() => !map.has('brief'));

    const tick = new Promise((resolve) => client.schedule('daily', '0 6 * * *', resolve));
    await map.waitFor(() => map.has('daily/last'));
    runner.setSystemTime(new Date('2040-01-01T06:00:00Z'));
    assert.equal((await tick).scheduledAt.toISOString(), '2040-01-01T06:00:00.000Z');
  } finally {
    await stop();
  }
};
