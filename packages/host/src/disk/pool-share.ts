// Limits how many threads of libuv's pool a member's disk may occupy. A frozen file system blocks each of them, and DNS lookups,
// password hashes and compression need the same threads.

const MAX_RUNNING = 2;

type Operation = (release: () => void) => void;

const waiting: Operation[] = [];
let running = 0;

/** Starts the operation when its turn comes. It must call `release` once, when it has ended. */
export function withPoolThread(operation: Operation): void {
  if (running === MAX_RUNNING) {
    waiting.push(operation);
    return;
  }
  operation(release);
  running++;
}

function release(): void {
  running--;
  const next = waiting.shift();
  if (next !== undefined) withPoolThread(next);
}
