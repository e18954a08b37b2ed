// Makes prebuilt code run with only the libraries of a minimal Enterprise Linux 8. Node.js imports one function from
// libatomic, and LMDB's addon was linked against glibc 2.34. Editing their imports keeps the code that npm installs and
// the tests run, and needs no cross-compiler. Any import that is not known here fails the build.
import { requireEightByteAtomics, requireNoBranchProtection } from './assumptions.mjs';
import { Elf } from './elf.mjs';
import { FUNCTIONS } from './machine-code.mjs';

const BASE_LIBRARY = /^(lib(c|m|dl|rt|pthread|gcc_s|stdc\+\+)|ld-linux-[\w-]+)\.so\.\d$/;
const NEWEST_VERSIONS = { GLIBC: '2.28', GLIBCXX: '3.4.25', CXXABI: '1.3.11', GCC: '7.0.0' };

const AVAILABLE_WITHOUT_VERSION = [
  // These got a new version only because they moved out of libpthread, which Node.js loads.
  /^pthread_(create|join|sigmask|[gs]etspecific|key_(create|delete)|condattr_setclock|mutex_consistent)$/,
  /^pthread_mutexattr_(init|destroy|setrobust|setpshared)$/,
  // Node.js exports it.
  /^_ZSt28__throw_bad_array_new_lengthv$/,
];

function isTooNew(version) {
  const [family, number] = version.split('_');
  return number.localeCompare(NEWEST_VERSIONS[family] ?? '', 'en', { numeric: true }) > 0;
}

/** Edits an executable or an addon in place. @throws Error if it would still need more than the base libraries */
export function makePortable(bytes, cpu) {
  const elf = new Elf(bytes);
  for (const name of elf.removeVersions(elf.versions().filter(isTooNew))) {
    const code = FUNCTIONS[cpu][name];
    if (code) {
      requireNoBranchProtection(elf, cpu);
      if (name === '__atomic_compare_exchange') requireEightByteAtomics(elf, cpu);
      elf.define(name, (address) => code(address, elf));
    } else if (!AVAILABLE_WITHOUT_VERSION.some((pattern) => pattern.test(name)))
      throw new Error(`Enterprise Linux 8 lacks ${name}; see scripts/release/portable.mjs`);
  }
  if (elf.libraries().includes('libatomic.so.1')) elf.removeLibrary('libatomic.so.1');
  const extra = elf.libraries().find((name) => !BASE_LIBRARY.test(name));
  if (extra) throw new Error(`a minimal system lacks ${extra}; see scripts/release/portable.mjs`);
  return bytes;
}
