/** The esbuild options for a script of runtime/loader.cjs: one function expression, which V8 can cache as a whole. */
export const SCRIPT_FORMAT = {
  format: 'cjs',
  splitting: false,
  banner: { js: '(function (module, exports, require, __filename) {' },
  footer: { js: '})' },
  supported: { 'dynamic-import': false },
  // V8 keeps the source in memory. Names stay, for stack traces.
  minifyWhitespace: true,
  lineLimit: 500,
  legalComments: 'none',
};
