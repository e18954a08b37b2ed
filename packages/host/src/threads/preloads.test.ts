import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removePreloads } from './preloads.ts';

test("every spelling of a preload is removed, and other flags and Plug'n'Play stay", () => {
  const kept = [
    '--require "/my app/.pnp.cjs" --experimental-loader file:///app/.pnp.loader.mjs',
    '--max-old-space-size=64 --title "a -r b" --require-module -r /app/.pnp.js',
  ];
  for (const preload of [
    '-r agent',
    '--require=agent',
    '"--require"  "/my \\" agent.js"',
    '--import="/my agent.mjs"',
    '--loader agent --experimental_loader=agent',
    '--require C:\\.pnp.cjs\\agent.js',
  ])
    assert.equal(removePreloads(kept.join(` ${preload} `)), kept.join(' '));
});
