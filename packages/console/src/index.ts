/** @quorate/console: the web console's static files, and the HTTP handler that serves them. */
export { type ConsoleOptions, createConsoleHandler } from './handler.ts';
export { type ConsoleConfig, TOKEN_HEADER } from './model/config.ts';
