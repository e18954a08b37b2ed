// `@quorate/base/testing`: what the tests of all packages share.
export { commitSeed } from './commit-seed.ts';
export { FakeClock } from './fake-clock.ts';
export { fillThreadPool } from './fill-thread-pool.ts';
export { freePort } from './free-port.ts';
export * from './long-keys.ts';
export { needsUnix } from './needs-unix.ts';
export { Relay } from './relay.ts';
export { combinations, sequences, subsets } from './small-cases.ts';
export { testDirectory } from './test-directory.ts';
export { threadlessDisk, threadlessFile } from './threadless.ts';
export { eventually, until } from './until.ts';
