// test/DESIGN.md lists exactly the environment variables that the tests, the benchmarks and the scripts read.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../harness/tools.ts';

/** Those that the system, Node.js, Go, etcd or AWS define. */
const FOREIGN =
  /^(PATH|HOME|TZ|JOURNAL_STREAM|INIT_CWD|SSL_CERT_FILE|GLIBC_TUNABLES|MALLOC_PERTURB_|GOCACHE|GOFAIL_HTTP|(NODE|UV|ETCD|ETCDCTL|AWS)_.*)$/;
const READS = /process\.env(\.\w+|\['\w+'\])|\{[^{}]*\} = process\.env|'\w+' in process\.env|getenv\("\w+"/g;
const NAME = /\b[A-Z][A-Z\d_]+\b/g;

const read = (path: string): string => readFileSync(join(projectRoot, path), 'utf8');
const filesIn = (folder: string): string[] =>
  readdirSync(join(projectRoot, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(ts|[cm]js|c)$/.test(name))
    .map((name) => join(folder, name));

test('every variable is listed, and every listed variable is read', () => {
  const files = [
    ...[
      'test/src',
      'test/package',
      'test/faults',
      'test/power-loss',
      'test/robustness',
      'bench/src',
      'scripts',
    ].flatMap(filesIn),
    ...readdirSync(join(projectRoot, 'packages'))
      .flatMap((name) => filesIn(`packages/${name}/src`))
      .filter((path) => /\.test\.ts$|testing|simulator/.test(path)),
  ];
  const used = files.flatMap((path) => read(path).match(READS)?.join().match(NAME) ?? []);
  const listed = read('test/DESIGN.md')
    .match(/^\| `[A-Z_`, ]+\|/gm)
    ?.join()
    .match(NAME);
  assert.deepEqual([...new Set(used)].filter((name) => !FOREIGN.test(name)).sort(), listed?.sort());
});
