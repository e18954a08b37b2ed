// With --self-heal, the process outlives a failed start. It then sets the files aside or opens them again, so nothing may still hold them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Disk, DiskError } from '@quorate/base';
import { foundingEntries, MemoryBackend } from '@quorate/storage';
import { noPeers } from '../../member/testing/bare-member.ts';
import { TestPlace } from '../../member/testing/fixtures.ts';
import { memberOf, outcomeOf, peerUrlsOf, testProcess } from '../testing/fixtures.ts';

/** Fails one step of a start, and tracks what is open. */
class Resources {
  readonly open = new Map<object, string>();
  failed: string | undefined;
  #stepsLeft: number;

  constructor(failingStep: number) {
    this.#stepsLeft = failingStep;
  }

  step(name: string): void {
    if (--this.#stepsLeft !== 0) return;
    this.failed = name;
    throw new DiskError('EIO', name, '');
  }

  /** Counts `resource` as open until one of the methods `closers` is called. */
  track<T extends object>(name: string, resource: T, ...closers: (keyof T)[]): T {
    this.open.set(resource, name);
    for (const closer of closers) {
      const close = resource[closer] as (...args: unknown[]) => unknown;
      const tracked = (...args: unknown[]): unknown => {
        this.open.delete(resource);
        return close.apply(resource, args);
      };
      Object.assign(resource, { [closer]: tracked });
    }
    return resource;
  }

  diskOver(disk: Disk): Disk {
    const overrides: Partial<Disk> = {
      open: (path, mode) => {
        this.step(`open ${path}`);
        return this.track(path, disk.open(path, mode), 'close');
      },
      lockDirectory: (path) => {
        this.step(`lock ${path}`);
        return this.track(`the lock of ${path}`, disk.lockDirectory(path), 'release');
      },
      rename: (from, to) => {
        this.step(`rename ${from}`);
        disk.rename(from, to);
      },
      syncDirectory: (path) => this.step(`sync ${path}`),
    };
    return Object.assign(Object.create(disk), overrides);
  }
}

test('a start that fails at any step closes all that it has opened, and the next start succeeds', async (t) => {
  for (const hasWal of [false, true]) {
    const failures: string[] = [];
    for (let step = 1; !failures.includes('transport'); step++) {
      const own = testProcess(t);
      if (hasWal) own.writeWal(1n, foundingEntries([memberOf(1)]));
      const place = new TestPlace({ ...own, directory: own.paths.dataDir });
      const flags = {
        name: 'm1',
        initialAdvertisePeerUrls: peerUrlsOf(1),
        initialCluster: `m1=${peerUrlsOf(1)}`,
        walSegmentBytes: 2 ** 15,
      };
      const resources = new Resources(step);
      const settled = async <T>(work: Promise<T>) => {
        const outcome = outcomeOf(work);
        while (!outcome.isSettled) await own.pass(10);
        return outcome;
      };
      const first = await settled(
        place.start({
          ...flags,
          disk: resources.diskOver(own.disk),
          openBackend(_path, options) {
            resources.step('store');
            place.backend = new MemoryBackend(options);
            return resources.track('the store', place.backend, 'close');
          },
          beforeStart: async () => resources.step('check'),
          createTransport() {
            resources.step('transport');
            return resources.track('the transport', { ...noPeers }, 'stop');
          },
        }),
      );
      assert.ok(resources.failed, `step ${step} was reached`);
      failures.push(resources.failed);
      if (first.value !== undefined) await settled(first.value.stop());
      await own.pass(1000);
      assert.deepEqual([[...resources.open.values()], own.clock.pendingTimers], [[], 0], resources.failed);

      const second = await settled(place.start({ ...flags, createTransport: () => noPeers }));
      assert.ok(second.value, `after ${resources.failed}: ${second.error}`);
      await settled(second.value.stop());
    }
    assert.ok(failures.includes('store') && failures.includes('check'), String(failures));
  }
});
