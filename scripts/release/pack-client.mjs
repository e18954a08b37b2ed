// Lets `npm pack -w @quorate/client` produce a tarball that installs by itself. npm bundles only what is in a package's
// own node_modules, so prepack copies the workspaces that the client imports there, and postpack (`--clean`) removes them.
// The same goes for the license and the notice.
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { root, setUp } from '../setup.mjs';

const LEGAL_FILES = ['LICENSE', 'NOTICE'];

const client = join(root, 'packages', 'client');
const staged = join(client, 'node_modules', '@quorate');
const manifestOf = (directory) => JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
const isShipped = (path) => !/^testing$|\.test\.|\.map$|\.tsbuildinfo$/.test(basename(path));

rmSync(staged, { recursive: true, force: true });
for (const name of LEGAL_FILES) rmSync(join(client, name), { force: true });
if (!process.argv.includes('--clean')) {
  setUp();
  // It needs esbuild, which `setUp` installs.
  const { bindToNodeGlobals } = await import('../build/bundle/node-globals.mjs');
  for (const name of LEGAL_FILES) cpSync(join(root, name), join(client, name));
  for (const name of manifestOf(client).bundleDependencies.map((dependency) => basename(dependency))) {
    const source = join(root, 'packages', name);
    cpSync(join(source, 'dist'), join(staged, name, 'dist'), { recursive: true, filter: isShipped });
    bindToNodeGlobals(join(staged, name, 'dist'));
    // The client declares the libraries that it really loads; the server's native addons are not among them.
    const manifest = { ...manifestOf(source), dependencies: undefined, peerDependencies: undefined };
    writeFileSync(join(staged, name, 'package.json'), JSON.stringify(manifest, null, 2));
  }
}
