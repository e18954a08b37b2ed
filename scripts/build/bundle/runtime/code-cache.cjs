// Makes a script's code cache without running the script, so the cache can hold nothing but bytecode.
'use strict';
const { Session } = require('node:inspector');
const { Script } = require('node:vm');

/** @param positions a [line, column] inside each function to compile; V8 compiles the others when they are first called */
exports.createCodeCache = (filename, source, positions) => {
  const session = new Session();
  let scriptId;
  let failure;
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => {
    if (params.url === filename) scriptId = params.scriptId;
  });
  // A session with its own thread responds synchronously.
  const post = (method, parameters) => session.post(method, parameters, (error) => (failure ??= error));
  post('Debugger.enable', {});
  const script = new Script(source, { filename });
  // This shows the script to the debugger. A script is one function expression, and the function is not called.
  script.runInThisContext();
  for (const [lineNumber, columnNumber] of positions) {
    const start = { scriptId, lineNumber, columnNumber };
    const end = { ...start, columnNumber: columnNumber + 1 };
    // V8 has to compile the function to list them.
    post('Debugger.getPossibleBreakpoints', { start, end, restrictToFunction: true });
  }
  session.disconnect();
  if (failure) throw failure;
  return script.createCachedData();
};
