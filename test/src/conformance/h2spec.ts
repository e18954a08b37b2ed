import { missing, tool } from '../harness/tools.ts';
import type { SuiteResult } from './report.ts';
import { runCommand } from './run-command.ts';

export async function h2spec(port: number): Promise<SuiteResult> {
  const suite = 'h2spec';
  const binary = tool('h2spec');
  const reason = missing(binary);
  if (reason) return { suite, checks: [], skipped: reason };
  const args = ['-h', '127.0.0.1', '-p', String(port), '--timeout', '4', '-P', '/v3/kv/range'];
  const { stdout, stderr } = await runCommand(binary, args, { timeoutMs: 300_000 });
  const [, passed = '0', skipped = '0', failed = '0'] =
    /(\d+) passed, (\d+) skipped, (\d+) failed/.exec(stdout) ?? [];
  const checks = Array.from({ length: Number(passed) }, (_, n) => ({ name: `case ${n}`, ok: true }));
  if (checks.length === 0 || Number(failed) > 0 || Number(skipped) > 0) {
    const failures = stdout.slice(stdout.indexOf('Failures:'));
    return {
      suite,
      checks: [
        ...checks,
        { name: `${failed} failed, ${skipped} skipped`, ok: false, detail: failures + stderr },
      ],
    };
  }
  return { suite, checks };
}
