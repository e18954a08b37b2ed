// Records what a release stores, in test/testdata/releases/RELEASE.tar.br. It needs GNU tar and the step `go_tools`.
//   node test/dist/stored-data/record/main.js RELEASE CHECKOUT    CHECKOUT is the release's built tree
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import { temporaryDirectory } from '../../harness/process.ts';
import { fixtureOf } from '../fixtures.ts';
import { recordForced, recordGoDisputes, recordGoRelease, recordPair } from './clusters.ts';
import { Recorder } from './recorder.ts';
import { recordCompaction, recordEmptyRangeEnd, recordMember } from './single-member.ts';

const [release, checkout] = process.argv.slice(2);
assert.ok(release && checkout, 'usage: main.js RELEASE CHECKOUT');
const directory = temporaryDirectory();
const recorder = new Recorder(release, resolve(checkout), directory.path);
try {
  await recordMember(recorder);
  await recordCompaction(recorder);
  if (release === '0.4') await recordEmptyRangeEnd(recorder);
  // The charts that name their objects or claim their volumes otherwise than later ones.
  if (['0.3', '0.4', '0.5'].includes(release)) recorder.keep(join(recorder.checkout, 'deploy/helm'), 'helm');
  if (recorder.isSince('0.5')) {
    await recordForced(recorder);
    await recordGoRelease(recorder);
    await recordGoDisputes(recorder);
  }
  if (recorder.isSince('0.10')) await recordPair(recorder);

  // `reserve` is 32 MiB of random bytes that nothing reads.
  const flags =
    '--sparse --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 --exclude=reserve --warning=no-file-ignored'.split(
      ' ',
    );
  const tar = execFileSync('tar', ['-cf', '-', ...flags, ...readdirSync(recorder.output)], {
    cwd: recorder.output,
    maxBuffer: 2 ** 26,
  });
  for (const path of [directory.path, recorder.checkout, process.execPath])
    assert.ok(!tar.includes(path), `the fixture names ${path}`);
  writeFileSync(
    fixtureOf(release),
    brotliCompressSync(tar, { params: { [constants.BROTLI_PARAM_LGWIN]: 24 } }),
  );
} finally {
  await recorder.endMembers();
  directory.dispose();
}
