import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '../log/logger.ts';
import { notifySystemd } from './systemd-notify.ts';

/** What was logged about the notification, once it is over. */
function notified(environment: NodeJS.ProcessEnv): Promise<string> {
  return new Promise((resolve) => {
    notifySystemd({ ...silentLogger, info: resolve, warn: resolve }, environment);
  });
}

test('systemd is told through its own tool when it asks for that; without the tool there is a warning', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-notify-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const told = join(directory, 'told');
  const environment = { PATH: directory, NOTIFY_SOCKET: '/run/systemd/notify' };
  assert.match(await notified(environment), /failed to notify systemd/);
  const standIn = `#!/bin/sh\necho "$NOTIFY_SOCKET $*" >'${told}'\n`;
  writeFileSync(join(directory, 'systemd-notify'), standIn, { mode: 0o755 });
  assert.match(await notified(environment), /successfully notified/);
  assert.equal(readFileSync(told, 'utf8'), '/run/systemd/notify --ready\n');
});
