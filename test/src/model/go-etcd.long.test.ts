// Checks the model itself: Go etcd must pass the runs that Quorate has to pass.
import { type TestContext, test } from 'node:test';
import { TestCluster } from '../harness/cluster.ts';
import { testSeed } from '../harness/random.ts';
import { roundsOr } from '../harness/settings.ts';
import { GO_ETCD, NEWER_GO_ETCD, needs } from '../harness/tools.ts';
import { compareV2 } from './v2-run.ts';
import { compareV3 } from './v3-run.ts';

const REQUESTS = roundsOr(4000);

async function start(t: TestContext, program: string, flags: string[]): Promise<number> {
  const cluster = new TestCluster(['--unsafe-no-fsync', ...flags]);
  t.after(() => cluster.dispose());
  const member = await cluster.make(program === GO_ETCD ? 'go' : 'newer-go');
  member.program = [program];
  cluster.startMember(member, 'new');
  await cluster.healthy();
  return member.clientPort;
}

test('Go etcd 3.7 responds to drawn v3 requests as the model does', needs(NEWER_GO_ETCD), async (t) => {
  const flags = ['--bcrypt-cost=4', '--watch-progress-notify-interval=100ms'];
  await compareV3(
    { port: await start(t, NEWER_GO_ETCD, flags), reordersWatchResponses: true, losesRecreatedKeys: true },
    testSeed,
    REQUESTS,
  );
});

test('Go etcd 3.4 responds to drawn v2 requests as the model does', needs(GO_ETCD), async (t) => {
  await compareV2({ port: await start(t, GO_ETCD, []), repeatsEvents: true }, testSeed, REQUESTS);
});
