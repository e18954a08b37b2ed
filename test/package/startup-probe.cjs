// Preloaded into a command, it prints what V8 says of each script's code cache, and finally all modules that were loaded.
const { writeSync } = require('node:fs');
const { basename } = require('node:path');
const vm = require('node:vm');

vm.Script = class extends vm.Script {
  constructor(source, options) {
    super(source, options);
    if (options === undefined) return;
    const verdict = { false: 'accepted', true: 'rejected', undefined: 'uncached' }[this.cachedDataRejected];
    writeSync(2, `script: ${basename(options.filename, '.script.js')} ${verdict}\n`);
  }
};

function report() {
  const builtIn = process.moduleLoadList.flatMap((entry) => /^NativeModule (.*)/.exec(entry)?.[1] ?? []);
  writeSync(2, `loaded: ${[...builtIn, ...Object.keys(require.cache)].join(' ')} \n`);
}
process.once('exit', report).once('SIGTERM', report);
