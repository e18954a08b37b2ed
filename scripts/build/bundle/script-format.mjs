/** The script's value is one function, which V8 can cache as a whole. It is also exported, or a minifier would drop it as unused. */
export const SCRIPT_START =
  '(typeof module === "object" ? module : {}).exports = (function (module, exports, require, __filename) {';

/** The esbuild options for a script of runtime/loader.cjs. */
export const SCRIPT_FORMAT = {
  format: 'cjs',
  splitting: false,
  banner: { js: SCRIPT_START },
  footer: { js: '})' },
  supported: { 'dynamic-import': false },
  // V8 keeps the source in memory. Names stay, for stack traces.
  minifyWhitespace: true,
  lineLimit: 500,
  legalComments: 'none',
};
