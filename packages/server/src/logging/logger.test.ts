import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { needsUnix } from '@quorate/base/testing';

const LINES = 20_000;

/** Fills the pipe, says so, and logs once more when told to; it ends with that. */
const program = `
  import { createLogger } from ${JSON.stringify(new URL('./logger.js', import.meta.url).href)};
  const logger = createLogger({ level: 'info', outputs: ['stderr'], format: 'json' });
  for (let line = 0; line < ${LINES}; line++) logger.info('x'.repeat(100), { line });
  process.stdout.write('filled');
  process.stdin.once('data', (told) => {
    if (String(told) === 'end') logger.end();
    logger.info('last');
    process.exit();
  });
`;

test(
  'a log that nobody reads does not hold the process up, and says what was lost when it is read again',
  needsUnix('pipes that do not block'),
  async (t) => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: 'pipe' });
    t.after(() => child.kill('SIGKILL'));
    await once(child.stdout, 'data', { signal: AbortSignal.timeout(20_000) });

    const readAhead = child.stderr.readableLength;
    let log = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      log += text;
    });
    // Until there is room again. What the stream has read ahead makes none.
    while (log.length <= readAhead) await once(child.stderr, 'data');
    child.stdin.write('go on');
    await once(child, 'close');
    const entries = log
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { readonly msg: string; readonly lines?: number });
    const told = entries.filter(({ msg }) => msg.startsWith('x')).length;
    assert.ok(told > 0 && told < LINES);
    const [loss, last] = entries.slice(-2);
    assert.equal(loss?.lines, LINES - told);
    assert.equal(last?.msg, 'last');
  },
);

test(
  'what a process says last is waited for while nobody reads',
  needsUnix('pipes that do not block'),
  async (t) => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: 'pipe' });
    t.after(() => child.kill('SIGKILL'));
    await once(child.stdout, 'data', { signal: AbortSignal.timeout(20_000) });
    child.stdin.write('end');
    await new Promise((resolve) => setTimeout(resolve, 300));
    const log = await text(child.stderr);
    assert.equal((JSON.parse(log.trim().split('\n').at(-1) ?? '') as { readonly msg: string }).msg, 'last');
  },
);

test(
  'systemd/journal gives each line its priority, if standard error is the journal',
  needsUnix('a journal'),
  () => {
    const script = `
    import { fstatSync } from 'node:fs';
    import { createLogger } from ${JSON.stringify(new URL('./logger.js', import.meta.url).href)};
    const open = (output, format) => createLogger({ level: 'debug', outputs: [output], format });
    const { dev, ino } = fstatSync(2, { bigint: true });
    process.env.JOURNAL_STREAM = dev + ':' + (ino + 1n);
    open('systemd/journal').error('redirected');
    process.env.JOURNAL_STREAM = dev + ':' + ino;
    open('stderr').error('not asked for');
    for (const level of ['debug', 'info', 'warn', 'error', 'fatal']) open('systemd/journal')[level]('');
    open('systemd/journal', 'console').warn('two\\nlines');`;
    const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
      encoding: 'utf8',
    });
    assert.equal(stderr.match(/^(<\d>|.)/gm)?.join(''), '{{<7><6><4><3><2><4><4>');
  },
);

test('a console line has its date, except on a terminal', () => {
  const script = `
    import { createLogger } from ${JSON.stringify(new URL('./logger.js', import.meta.url).href)};
    for (const isTTY of [false, true]) {
      process.stderr.isTTY = isTTY;
      createLogger({ level: 'info', outputs: ['stderr'], format: 'console' }).info('text');
    }`;
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  assert.match(stderr, /^\d{4}-\d\d-\d\dT[\d:.]{12}Z INFO .*\n.\[90m[\d:.]{12}.\[0m /);
});

test('a console line omits an undefined field, as a JSON line does', () => {
  const script = `
    import { createLogger } from ${JSON.stringify(new URL('./logger.js', import.meta.url).href)};
    createLogger({ level: 'info', outputs: ['stderr'], format: 'console' }).info('text', { a: undefined, b: 0 });`;
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  assert.match(stderr, / text {2}b=0\n$/);
});

test('no text controls the terminal, or passes for a line of its own', () => {
  const script = `
    import { createLogger } from ${JSON.stringify(new URL('./logger.js', import.meta.url).href)};
    const text = ${JSON.stringify('\x1b[2J\x9b\x7f\u202e')};
    for (const format of ['console', 'json'])
      createLogger({ level: 'info', outputs: ['stderr'], format }).info(text + '\\r\\nforged', { text, list: [text] });`;
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  assert.doesNotMatch(stderr, /[^\n -~]|^forged/m);
  assert.ok(stderr.includes(String.raw`text=\u001b[2J\u009b\u007f\u202e`));
  assert.equal(JSON.parse(stderr.trim().split('\n').at(-1) ?? '').text, '\x1b[2J\x9b\x7f\u202e');
});
