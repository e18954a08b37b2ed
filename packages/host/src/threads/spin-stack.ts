// Finds out where the main thread spins. An inspector session from another thread interrupts the running JavaScript, and evaluates an
// expression on top of its stack. A thread that spins in native code is not interrupted.
const HOOK = 'quorate.spinStack';
const MAX_FRAMES = 30;

/** Call on the main thread. `report` gets the frames, innermost first, as one line that needs no escaping in JSON. */
export function onStackRequest(report: (stack: string) => void): void {
  const hook = (): void => {
    Error.stackTraceLimit = MAX_FRAMES;
    // The first lines are the message, this function and the expression.
    const frames = (new Error().stack ?? '').split(/\n\s*at /).slice(3);
    report(frames.join(' < ').replace(/[^ -~]|["\\]/g, '?'));
  };
  Reflect.set(globalThis, Symbol.for(HOOK), hook);
}

/** Call on another thread, just before it kills the process. It does not wait for the stack. @throws Error without an inspector */
export function requestStack(): void {
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connectToMainThread();
  session.post('Runtime.evaluate', { expression: `globalThis[Symbol.for('${HOOK}')]()` });
}
