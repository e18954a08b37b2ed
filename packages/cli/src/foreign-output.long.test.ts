import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
const urlOf = (name: string): string => JSON.stringify(import.meta.resolve(name));

/** Runs a service whose start executes `body`. There, `print` writes to the C library's `stderr`. */
function serve(body: string) {
  const program = `
    import { cFunction } from ${urlOf('../../host/dist/native/c-library.js')};
    import koffi from ${urlOf('koffi')};
    import { createLogger } from ${urlOf('@quorate/server')};
    import { runService } from ${urlOf('./service.js')};
    const fputs = cFunction('int fputs(const char *, void *)');
    const print = (text) => fputs(text, koffi.decode(koffi.load(null).symbol('stderr', 'void *'), 'void *'));
    const logger = createLogger({ level: 'info', outputs: ['stderr'], format: 'json' });
    await runService(logger, async () => { ${body} });`;
  const node = [process.execPath, '--input-type=module', '-e', program];
  return spawnSync('sh', ['-c', 'ulimit -c 0; exec "$@"', '-', ...node], { encoding: 'utf8' });
}

describe('what a library prints', { skip: !header.glibcVersionRuntime && 'needs glibc' }, () => {
  test('becomes a record, while the service runs and when it exits', () => {
    const { stderr } = serve(`
      print('a "line"\\nand half');
      logger.info('own');
      process.emitWarning('careful');
      await new Promise((resolve) => setTimeout(resolve, 1000));
      print('last');
      process.exit();`);
    const records = stderr
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.deepEqual(
      records.map(({ msg, output, warning }) => output ?? warning?.split('\n')[0] ?? msg),
      ['own', 'Warning: careful', 'a "line"\nand half', 'last'],
    );
  });

  test('survives an abort, which still ends the process by its signal', () => {
    for (const abort of [`cFunction('void abort()')()`, `process.kill(process.pid, 'SIGABRT')`]) {
      const { stderr, signal } = serve(`print('assertion failed'); ${abort}`);
      assert.deepEqual([stderr, signal], ['assertion failed', 'SIGABRT']);
    }
  });
});
