import { setMaxListeners } from 'node:events';

/** For a signal that any number may wait for: Node warns of a leak from the eleventh on. */
export function manyListeners(controller: AbortController): AbortController {
  setMaxListeners(0, controller.signal);
  return controller;
}
