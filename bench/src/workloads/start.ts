// What it costs to start an empty member, and to run one command.
import { execFileSync } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { ctlOf } from '../programs.ts';
import { cpuSecondsOf, type RunningServer } from '../servers.ts';
import { median } from '../statistics.ts';
import type { Workload } from '../workload.ts';

const RESTARTS = 5;
const COMMANDS = 10;

function commandCpuMs({ contender, url, pid }: RunningServer): number {
  const [command, ...args] = ctlOf('etcdctl', contender, readlinkSync(`/proc/${pid()}/exe`));
  const before = cpuSecondsOf(process.pid, 'ended children');
  for (let count = 0; count < COMMANDS; count++)
    execFileSync(command, [...args, `--endpoints=${url}`, 'get', 'key'], { env: {} });
  return (1000 * (cpuSecondsOf(process.pid, 'ended children') - before)) / COMMANDS;
}

export const start: Workload = {
  name: 'empty member',
  what: `the median of ${RESTARTS} restarts, from starting the process until \`/health\` succeeds, and the mean of ${COMMANDS} commands`,
  run: async (server) => {
    const seconds: number[] = [];
    const cpuSeconds: number[] = [];
    for (let count = 0; count < RESTARTS; count++) {
      seconds.push(await server.restart());
      cpuSeconds.push(server.cpuSeconds());
    }
    return [
      { name: 'restart', unit: 's', value: median(seconds) },
      { name: 'CPU of a restart', unit: 'ms', value: 1000 * median(cpuSeconds) },
      { name: 'RSS', unit: 'MiB', value: server.rssMb() },
      { name: 'private memory', unit: 'MiB', value: server.rssMb('RssAnon') },
      { name: 'CPU of `etcdctl get`', unit: 'ms', value: commandCpuMs(server) },
    ];
  },
};
