// The archive on a real S3 server, through faults.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { ArchiveReader, archiveHoldsData, openObjectStore } from '@quorate/server/internal';
import { eventually, TestCluster, type TestMember, Writer } from '../harness/cluster.ts';
import { missing } from '../harness/tools.ts';
import {
  CREDENTIALS,
  type Fault,
  MINIO,
  MINIO_MAX_VERSIONS,
  type S3Server,
  startS3,
  WEED,
} from './s3-server.ts';
import { checkStore } from './store-suite.ts';
import { archived, metric, restored, run, scratch } from './tools.ts';

describe('SeaweedFS', { skip: missing(WEED) }, () => {
  let s3: S3Server;
  before(async () => {
    Object.assign(process.env, CREDENTIALS);
    s3 = await startS3('SeaweedFS');
  });
  after(() => s3?.stop());

  test('the S3 store complies, beyond one page of a listing', () =>
    checkStore(openObjectStore(s3.url('a b+c&d/é', 'direct')), 1100));

  test('credentials come from the file too, and wrong ones are an error', async (t) => {
    t.after(() => Object.assign(process.env, CREDENTIALS));
    const file = join(scratch(t), 'credentials');
    const section = (name: string, secret: string): string =>
      `[${name}]\r\naws_access_key_id = test\r\naws_secret_access_key=${secret}\r\n`;
    writeFileSync(file, section('good', CREDENTIALS.AWS_SECRET_ACCESS_KEY) + section('bad', 'wrong'));
    Object.assign(process.env, {
      AWS_ACCESS_KEY_ID: '',
      AWS_SHARED_CREDENTIALS_FILE: file,
      AWS_PROFILE: 'good',
    });
    assert.equal(await archiveHoldsData(s3.url('none', 'direct')), false);
    process.env['AWS_PROFILE'] = 'bad';
    await assert.rejects(archiveHoldsData(s3.url('none', 'direct')), /status 403/);
    process.env['AWS_PROFILE'] = 'absent';
    await assert.rejects(archiveHoldsData(s3.url('none', 'direct')), /no S3 credentials/);
  });

  test('three members archive through an outage, errors, delays, leader changes and kills', async (t) => {
    const url = s3.url('cluster', 'direct');
    const args = ['--archive-url', s3.url('cluster', 'proxy'), '--archive-retention=4s'];
    const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args });
    const writer = new Writer('key/');
    t.after(() => writer.stop().then(() => cluster.dispose()));
    await archived(url, cluster.members[0]!);
    writer.start(cluster.members);

    s3.fault = () => 'reset';
    const acknowledged = writer.acknowledged.size;
    const leader = await cluster.leader();
    await eventually(
      'the outage to show',
      60_000,
      async () =>
        ((await metric(leader, 'failures_total')) > 0 && (await metric(leader, 'lag_seconds')) > 2) ||
        undefined,
    );
    assert.ok(writer.acknowledged.size > acknowledged, 'writes go on');

    let requests = 0;
    const flaky = (): Fault =>
      ++requests % 17 === 0 ? 'slow' : requests % 5 === 0 ? 'status 503' : undefined;
    for (const moment of [/^PUT .*part-/, /^DELETE /, /^PUT .*heads/]) {
      let victim: TestMember | undefined;
      const current = await cluster.leader();
      s3.fault = (method, path) => {
        if (victim !== undefined || !moment.test(`${method} ${path}`)) return flaky();
        victim = current;
        victim.signal('SIGKILL');
        return 'reset';
      };
      await eventually(`a request like ${moment}`, 90_000, async () => victim);
      await current.ended();
      cluster.startMember(current, 'existing');
      await cluster.healthy();
    }
    await writer.stop();
    s3.fault = () => undefined;
    const last = await cluster.leader();
    await last.put('last', 'value');
    await archived(url, last);
    const hash = await last.hashKv(0);
    await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));

    assert.match(await run('etcdutl', ['archive', 'verify', url]), /verified from/);
    s3.fault = flaky;
    const member = await restored(t, [s3.url('cluster', 'proxy'), '--bump-revision=0']);
    assert.equal(await member.hashKv(0), hash);
    await writer.assertStoredOn(member);
  });
});

describe('MinIO, with Object Lock and a limit on versions', {
  skip: missing(MINIO),
}, () => {
  let s3: S3Server;
  before(async () => {
    Object.assign(process.env, CREDENTIALS);
    s3 = await startS3('MinIO');
  });
  after(() => s3?.stop());

  test('the S3 store complies', () => checkStore(openObjectStore(s3.url('a b+c&d/é', 'direct')), 1020));

  test('a member stays archived beyond the limit, and a restore waits for a throttling server', async (t) => {
    const url = s3.url('cluster', 'direct');
    const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--archive-url', url] });
    t.after(() => cluster.dispose());
    const member = cluster.members[0]!;
    for (let round = 0; round <= MINIO_MAX_VERSIONS; round++) {
      await member.put('key', `value ${round}`);
      await archived(url, member);
    }
    await member.end('SIGTERM');
    assert.ok((await ArchiveReader.open(openObjectStore(url))).spans[0]!.headGenerations.length > 1);

    let refusals = 0;
    s3.fault = (_, path) => (path.includes('part-000001') && ++refusals <= 5 ? 'status 503' : undefined);
    const copy = await restored(t, [s3.url('cluster', 'proxy')]);
    assert.equal(await copy.get('key'), `value ${MINIO_MAX_VERSIONS}`);
    assert.equal(refusals, 6);
  });
});
