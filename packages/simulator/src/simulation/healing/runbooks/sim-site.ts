// The simulated machines as a site for a runbook.
import { FatalError } from '@quorate/base';
import type { Member, RaftOp } from '@quorate/server/internal';
import { WalError } from '@quorate/storage';
import { addressOf } from '../../addresses.ts';
import { keyOfRecord, op, put, range } from '../../requests.ts';
import { copyImage } from '../copy-image.ts';
import type { HealWorld } from '../heal-world.ts';
import type { Machine } from '../machine.ts';
import { saveBackup } from './sim-backup.ts';
import type { Backup, Image, MemberCommand, Site, StartFlags, View } from './site.ts';

const REQUEST_TIMEOUT_MS = 1000;
const SETTLE_MS = 25_000;
const POLL_MS = 500;

export class SimSite implements Site {
  readonly #world: HealWorld;
  #networks = 1;

  constructor(world: HealWorld) {
    this.#world = world;
  }

  peerUrl(host: number): string {
    return this.#machine(host).url;
  }

  nextPeerUrl(host: number): string {
    return addressOf(host, this.#networks);
  }

  readdress(host: number): void {
    this.#machine(host).url = addressOf(host, this.#networks++);
  }

  start(host: number, flags: () => StartFlags): void {
    const machine = this.#machine(host);
    machine.readUnit = flags;
    machine.lastWords = '';
    machine.enable();
  }

  async stop(host: number): Promise<void> {
    this.#machine(host).disable();
  }

  wipe(host: number): void {
    this.#machine(host).node.wipe();
  }

  async saveImage(source: number): Promise<Image> {
    const { node } = this.#machine(source);
    const [image, volume] = [await copyImage(node.image(), node), this.#world.volumeOf(node.disk)];
    return async (host, kind) => {
      const target = this.#machine(host).node;
      target.mount(await copyImage(image, target));
      if (kind === 'clone') this.#world.volumes.set(target.disk, volume);
    };
  }

  async saveBackup(source: number): Promise<Backup> {
    const restore = saveBackup(this.#machine(source).node.member!);
    return (host, initialCluster) => restore(this.#machine(host), initialCluster);
  }

  async recover(host: number): Promise<void> {
    const machine = this.#machine(host);
    await machine.recover().catch((error: unknown) => {
      if (!(error instanceof FatalError || error instanceof WalError)) throw error;
    });
  }

  command(host: number, { kind, ...request }: MemberCommand): Promise<boolean> {
    return this.propose(host, op(kind, request));
  }

  put(host: number, key: string): Promise<boolean> {
    return this.propose(host, op('put', put(key, '')));
  }

  read(host: number): Promise<View | undefined> {
    return this.#request<View>(host, (member, done) => {
      const ready = (): void =>
        done({
          keys: member.range(range('key', 'kez')).kvs.map(keyOfRecord),
          members: member.membership
            .members()
            .map(({ id, peerURLs, isLearner }) => ({ id, url: String(peerURLs), isLearner })),
        });
      member.readBarrier({ cancelled: false, ready, failed: () => done(undefined) });
    });
  }

  withheldKeys(host: number): string[] {
    return this.#machine(host).node.member?.range(range('key', 'kez')).kvs.map(keyOfRecord) ?? [];
  }

  lastWords(host: number): string {
    const { state, lastWords } = this.#machine(host);
    return state?.reason === lastWords ? lastWords : `${state?.reason}; ${lastWords}`;
  }

  pause(delayMs: number): Promise<void> {
    return this.#world.pause(delayMs);
  }

  async settle(isSettled: () => Promise<boolean>): Promise<void> {
    const { scheduler } = this.#world;
    const deadlineMs = scheduler.nowMs + SETTLE_MS;
    do await this.pause(POLL_MS);
    while (!(await isSettled()) && scheduler.nowMs < deadlineMs);
  }

  #machine(host: number): Machine {
    return this.#world.machines[host]!;
  }

  async propose(host: number, request: RaftOp): Promise<boolean> {
    const result = await this.#request<boolean>(host, (member, done) =>
      member.propose(request, { cancelled: false, done: () => done(true), failed: () => done(false) }),
    );
    return result === true;
  }

  #request<T>(
    host: number,
    send: (member: Member, done: (result: T | undefined) => void) => void,
  ): Promise<T | undefined> {
    const [world, { node, isServing }] = [this.#world, this.#machine(host)];
    return new Promise((resolve) => {
      world.after(isServing ? REQUEST_TIMEOUT_MS : 0, () => resolve(undefined));
      // Resolve in an event of the world, so that the operator's next step does not run as part of that machine.
      const done = (result: T | undefined): void => world.after(0, () => resolve(result));
      if (isServing) world.onNode(node, () => node.member && send(node.member, done));
    });
  }
}
