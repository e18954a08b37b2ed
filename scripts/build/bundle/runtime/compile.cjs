// Becomes dist/commands/compile.js, which writes the missing code caches for the Node.js that runs it.
'use strict';
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { Script } = require('node:vm');
const { readCache, writeCache } = require('./cache-file.cjs');

try {
  // Node.js can be built without the inspector.
  const { createCodeCache } = require('./code-cache.cjs');
  const startup = JSON.parse(readFileSync(join(__dirname, 'startup.json'), 'utf8'));
  for (const [name, { positions }] of Object.entries(startup)) {
    const file = `${name}.script.js`;
    const source = readFileSync(join(__dirname, file));
    // The positions do not fit a minified script, and run.js would not use its cache.
    if (!source.toString().startsWith(BUILD.scriptStart)) continue;
    const cachedData = readCache(name, source);
    if (cachedData === undefined || new Script(source.toString(), { cachedData }).cachedDataRejected)
      writeCache(name, source, createCodeCache(file, source.toString(), positions));
  }
} catch (error) {
  console.error(
    `quorate: cannot write the code caches; the commands will start more slowly: ${error.message}`,
  );
  process.exitCode = 1;
}
