// What an old archive costs a member and the commands: as files, and as generated names in a mock bucket.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { ArchiveReader, openObjectStore } from '@quorate/server/internal';
import { LOGS_PER_DAY, type OldSpan, oldSpan, writeOldSpan } from '../../../test/dist/harness/old-archive.js';
import { OldBucket } from '../old-bucket.ts';
import { memberNode, programOf } from '../programs.ts';
import { cpuSecondsOf, type RunningServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';
import { loopReport, stalls } from './stalls.ts';

const [FILE_DAYS = 30, BUCKET_DAYS = 365] = process.env['BENCH_ARCHIVE_DAYS']?.split(',').map(Number) ?? [];
/** Each takes a request, so those of a whole year would take hours. */
const BUCKET_DELETIONS = 20_000;
const PRINT_PEAK =
  "data:text/javascript,process.on('exit',()=>console.error(process.resourceUsage().maxRSS))";
const CREDENTIALS = { AWS_ACCESS_KEY_ID: 'mock', AWS_SECRET_ACCESS_KEY: 'mock', AWS_SESSION_TOKEN: '' };

interface Place {
  readonly name: string;
  readonly days: number;
  readonly url: string;
  add(span: OldSpan): void;
  /** Whether the measured deletions are done. */
  isCut(span: OldSpan): boolean;
}

async function isCheckedAndIdle(server: RunningServer): Promise<boolean> {
  const before = server.cpuSeconds();
  await sleep(3000);
  if (server.cpuSeconds() - before > 0.5) return false;
  return (await (await fetch(`${server.url}/metrics`)).text()).includes(
    '\nquorate_archive_restore_point_age_seconds 0\n',
  );
}

async function measureMember(
  row: string,
  server: RunningServer,
  isDone: () => Promise<boolean> | boolean,
): Promise<Figure[]> {
  await loopReport(server);
  while (!(await isDone())) await sleep(1000);
  return [
    { row, name: 'longest turn', unit: 'ms', value: (await loopReport(server))?.ranMs as number },
    { row, name: 'peak memory', unit: 'MiB', value: server.rssMb('VmHWM') },
  ];
}

async function measureCommand(row: string, args: readonly string[]): Promise<Figure[]> {
  const before = cpuSecondsOf(process.pid, 'ended children');
  const etcdutl = join(programOf('quorate'), '..', 'etcdutl');
  const { stderr } = await promisify(execFile)(memberNode, [
    '--import',
    PRINT_PEAK,
    etcdutl,
    'archive',
    ...args,
  ]);
  return [
    { row, name: 'CPU time', unit: 's', value: cpuSecondsOf(process.pid, 'ended children') - before },
    { row, name: 'peak memory', unit: 'MiB', value: Number(stderr.trim().split('\n').at(-1)) / 1024 },
  ];
}

async function measure(server: RunningServer, { name, days, url, add, isCut }: Place): Promise<Figure[]> {
  const environment = process.env;
  try {
    process.env = {
      ...environment,
      ...CREDENTIALS,
      ETCD_ARCHIVE_URL: url,
      ETCD_ARCHIVE_RETENTION: `${24 * days}h`,
    };
    await server.restart();
    const figures = await measureMember(`${name}, before they are added`, server, () =>
      isCheckedAndIdle(server),
    );
    const [own] = (await ArchiveReader.open(openObjectStore(url))).spans;
    assert.ok(own);
    const span = oldSpan(own.clusterId, days);
    await server.restart(async () => add(span));
    figures.push(...(await measureMember(`${name}, new leader`, server, () => isCheckedAndIdle(server))));
    await server.restart(async () => {
      figures.push(...(await measureCommand(`${name}, list`, ['list', url])));
      const restore = ['restore', url, `--span=${own.id}`, `--data-dir=${join(server.dataDir, 'restored')}`];
      figures.push(...(await measureCommand(`${name}, restore`, restore)));
      process.env['ETCD_ARCHIVE_RETENTION'] = '24h';
    });
    figures.push(...(await measureMember(`${name}, retention cut to a day`, server, () => isCut(span))));
    return figures;
  } finally {
    process.env = environment;
    await server.kill();
  }
}

const files: Workload = {
  name: `${FILE_DAYS} days of files`,
  what: `${LOGS_PER_DAY} empty files a day in an earlier span, of which the shorter retention deletes all but the last day`,
  nodeFlags: stalls.nodeFlags ?? [],
  async run(server) {
    const directory = join(server.dataDir, 'archive');
    const isCut = ({ folder, objectCount, nameAt }: OldSpan): boolean => {
      // The newest expired object is deleted last.
      if (existsSync(join(directory, nameAt(objectCount - LOGS_PER_DAY - 1)))) return false;
      assert.equal(readdirSync(join(directory, folder)).length, oldSpan(0n, 1).objectCount);
      return true;
    };
    const add = (span: OldSpan): void => writeOldSpan(directory, span);
    return measure(server, {
      name: files.name,
      days: FILE_DAYS,
      url: pathToFileURL(directory).href,
      add,
      isCut,
    });
  },
};

const bucket: Workload = {
  name: `${BUCKET_DAYS} days in a bucket`,
  what: `the same names from a mock server, measured until the shorter retention has deleted ${BUCKET_DELETIONS} of them`,
  nodeFlags: stalls.nodeFlags ?? [],
  async run(server) {
    const mock = new OldBucket();
    const add = (span: OldSpan): void => {
      mock.old = span;
    };
    const isCut = (): boolean => mock.deleted.size >= BUCKET_DELETIONS;
    return measure(server, {
      name: bucket.name,
      days: BUCKET_DAYS,
      url: await mock.listen(),
      add,
      isCut,
    }).finally(() => mock.close());
  },
};

export const oldArchive: readonly Workload[] = [files, bucket];
