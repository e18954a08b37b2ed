// The model of a registered key: the latest registration owns it, and a standing one returns whenever it is free.
import assert from 'node:assert/strict';
import { type Claim, ClaimLostError, type EtcdClient, type StandingClaim } from '@quorate/client';
import { LONG_LIVED, type World } from './world.ts';

interface Registration<Handle> {
  readonly client: EtcdClient;
  readonly handle: Handle;
  value: string;
}

export async function compareRegistrations(world: World, key: string, count: number): Promise<void> {
  /** The last two, whether or not they still hold. */
  let recent: Registration<Claim<string>>[] = [];
  let owner: Registration<Claim<string>> | undefined;
  let standing: Registration<StandingClaim<string>> | undefined;
  let values = 0;

  async function register(client: EtcdClient): Promise<void> {
    const value = `${++values}`;
    owner = { client, value, handle: await client.register(key, value, LONG_LIVED) };
    recent = [...recent.slice(-1), owner];
  }

  async function keepRegistered(client: EtcdClient): Promise<void> {
    await standing?.handle.stop();
    const value = `${++values}`;
    standing = { client, value, handle: client.keepRegistered(key, value, { ...LONG_LIVED, onError() {} }) };
    owner = undefined;
  }

  async function update(): Promise<unknown> {
    const holder = owner ?? standing;
    if (holder === undefined) return false;
    holder.value = `${++values}`;
    return (owner?.handle ?? standing?.handle.claim)?.update(holder.value);
  }

  async function updateLost(): Promise<unknown> {
    const lost = recent.find((one) => one !== owner);
    return lost !== undefined && assert.rejects(lost.handle.update('stale'), ClaimLostError);
  }

  async function release(): Promise<unknown> {
    const one = world.pick(recent);
    if (one === owner) owner = undefined;
    return one?.handle.release() ?? false;
  }

  async function die(client: EtcdClient): Promise<unknown> {
    if (owner?.client !== client && standing?.client !== client) return false;
    if (owner?.client === client) owner = undefined;
    if (standing?.client === client) standing = undefined;
    recent = recent.filter((one) => one.client !== client);
    return world.kill(client);
  }

  await world.walk(count, [register, register, keepRegistered, update, updateLost, release, die], () =>
    world.settlesAt(
      {
        value: (owner ?? standing)?.value,
        held: recent.map((one) => one === owner),
        isStanding: standing !== undefined && owner === undefined,
      },
      async () => ({
        value: await world.observer.get(key),
        held: recent.map(({ handle }) => handle.held),
        isStanding: standing?.handle.claim !== undefined,
      }),
    ),
  );
}
