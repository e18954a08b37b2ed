/** @quorate/console: the HTTP handler that serves the web console. */
export { type ConsoleOptions, createConsoleHandler } from './handler.ts';
export { type ConsoleConfig, TOKEN_HEADER } from './model/config.ts';
