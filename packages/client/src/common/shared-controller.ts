import { setMaxListeners } from 'node:events';
import { inCallerContext } from '@quorate/base';

/** Its signal takes any number of listeners without a warning. They run in the current async context, whoever aborts it. */
export function sharedController(): AbortController {
  const controller = new AbortController();
  try {
    setMaxListeners(0, controller.signal);
  } catch {
    // The signal of a DOM environment, such as happy-dom, is refused. It has no limit.
  }
  controller.abort = inCallerContext(controller.abort.bind(controller));
  return controller;
}
