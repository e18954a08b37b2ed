// A command of the release archive is one executable that holds Node.js, the code and the addons.

interface SingleFile {
  /** A `data:` URL that starts the named worker from the executable. */
  workerUrl(name: string): URL;
}

/** What scripts/release/loader.cjs provides in such a command. Undefined in any other installation. */
export function singleFile(): SingleFile | undefined {
  return Reflect.get(globalThis, Symbol.for('quorate.singleFile'));
}
