// A file without a name, from which a single-file command loads an addon. `koffi` is one of those addons, so this uses the
// `node:ffi` of the release's own Node.js. The release's loader bundles this file.

const MFD_CLOEXEC = 1;

interface Functions {
  memfd_create(name: string, flags: number): number;
  close(descriptor: number): number;
}

function loadFunctions(): Functions {
  // The runtime is pinned, so the warning that node:ffi may change does not concern the user.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return process.getBuiltinModule('node:ffi').dlopen('libc.so.6', {
      memfd_create: { arguments: ['string', 'uint32'], return: 'int32' },
      close: { arguments: ['int32'], return: 'int32' },
    }).functions;
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** @throws Error */
export function createMemoryFile(name: string): { readonly descriptor: number; close(): void } {
  const functions = loadFunctions();
  const descriptor = functions.memfd_create(name, MFD_CLOEXEC);
  if (descriptor < 0) throw new Error('memfd_create failed');
  const close = (): void => {
    if (functions.close(descriptor) < 0) throw new Error('cannot close a memory file');
  };
  return { descriptor, close };
}
