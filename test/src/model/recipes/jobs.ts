// The model of a work queue: a list of jobs, each of which is ready, taken or a dead letter.
import assert from 'node:assert/strict';
import { ClaimLostError, type EtcdClient, type Job } from '@quorate/client';
import { take as collect } from '../../client/servers.ts';
import { LONG_LIVED, type World } from './world.ts';

interface ModelJob {
  readonly id: string;
  readonly value: string;
  deliveries: number;
  isDead?: boolean;
  taken?: { readonly client: EtcdClient; readonly delivery: Job<string> } | undefined;
}

export async function compareJobs(world: World, name: string, count: number): Promise<void> {
  const { observer } = world;
  let jobs: ModelJob[] = [];
  const ready = (): ModelJob[] => jobs.filter(({ isDead, taken }) => !isDead && !taken);
  const dead = (): ModelJob[] => jobs.filter(({ isDead }) => isDead);
  const running = (): ModelJob[] => jobs.filter(({ taken }) => taken);

  async function push(client: EtcdClient): Promise<boolean> {
    if (jobs.length === 3) return false;
    const value = world.pick(['', 'two\nlines'])!;
    jobs.push({ id: await client.queue(name).push(value), value, deliveries: 0 });
    return true;
  }

  async function take(client: EtcdClient): Promise<boolean> {
    const [job] = ready();
    if (job === undefined) return false;
    const delivery = await client.queue(name).take({ ...LONG_LIVED, timeoutMs: 20_000 });
    assert.deepEqual(
      [delivery.id, delivery.value, delivery.deliveries],
      [job.id, job.value, ++job.deliveries],
    );
    job.taken = { client, delivery };
    return true;
  }

  async function ack(): Promise<unknown> {
    const job = world.pick(running());
    jobs = jobs.filter((other) => other !== job);
    return job !== undefined && job.taken!.delivery.ack();
  }

  async function release(): Promise<unknown> {
    const job = world.pick(running());
    if (job === undefined) return false;
    const { delivery } = job.taken!;
    job.taken = undefined;
    await delivery.release();
    return assert.rejects(delivery.ack(), ClaimLostError);
  }

  async function failAll(client: EtcdClient): Promise<unknown> {
    if (ready().length === 0) return false;
    const consumer = client
      .queue(name)
      .consume(() => Promise.reject(new Error('failed')), { ...LONG_LIVED, maxDeliveries: 1, onError() {} });
    for (const job of ready()) Object.assign(job, { isDead: true, deliveries: 0 });
    await compare();
    return consumer.stop({ drain: true });
  }

  async function retry(client: EtcdClient): Promise<boolean> {
    const job = world.pick(dead());
    if (job === undefined) return false;
    for (const wasDead of [true, false])
      assert.equal(await client.queue(name).deadLetters.retry(job.id), wasDead);
    job.isDead = false;
    return true;
  }

  async function discard(client: EtcdClient): Promise<boolean> {
    const job = world.pick(jobs);
    if (job === undefined) return false;
    assert.equal(await client.queue(name).deadLetters.discard(job.id), job.isDead === true);
    if (job.isDead) jobs = jobs.filter((other) => other !== job);
    return job.isDead === true;
  }

  async function dieWaiting(client: EtcdClient): Promise<unknown> {
    if (ready().length > 0) return false;
    const refused = assert.rejects(client.queue(name).take(LONG_LIVED));
    await world.settlesAt(true, async () => (await observer.count(`${name}/idle/`)) > 0);
    return Promise.all([refused, die(client)]);
  }

  async function dieWorking(client: EtcdClient): Promise<unknown> {
    return jobs.some(({ taken }) => taken?.client === client) && die(client);
  }

  function die(client: EtcdClient): Promise<void> {
    for (const job of jobs) if (job.taken?.client === client) job.taken = undefined;
    return world.kill(client);
  }

  function compare(): Promise<void> {
    const queue = observer.queue(name);
    const brief = ({ id, value }: Pick<ModelJob, 'id' | 'value'>): string => `${id} ${value}`;
    return world.settlesAt(
      { size: jobs.length - dead().length, claims: running().length, dead: dead().map(brief) },
      async () => ({
        size: await queue.size(),
        claims: await observer.count(`${name}/claims/`),
        dead: (await collect(queue.deadLetters.list())).map(brief),
      }),
    );
  }

  await world.walk(
    count,
    [push, push, take, take, take, ack, release, failAll, retry, discard, dieWaiting, dieWorking, dieWorking],
    compare,
  );
  for (const client of world.clients) await die(client);
  assert.equal(await observer.count(`${name}/idle/`), 0);
  while (await take(world.clients[0]!)) await ack();
  await compare();
}
