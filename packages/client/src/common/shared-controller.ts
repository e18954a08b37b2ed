import { setMaxListeners } from 'node:events';
import { inCallerContext } from '@quorate/base';

/** Its signal takes any number of listeners without a warning. They run in the current async context, whoever aborts it. */
export function sharedController(): AbortController {
  const controller = new AbortController();
  try {
    setMaxListeners(0, controller.signal);
  } catch {
    // Node.js refuses the signal of a DOM environment such as happy-dom. That signal has no listener limit anyway.
  }
  controller.abort = inCallerContext(controller.abort.bind(controller));
  return controller;
}
