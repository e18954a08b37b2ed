// Checks what the functions of machine-code.mjs assume about the file that they are added to.

/** A GNU property's type and size, which its feature bits follow. The lowest is BTI on arm64, and IBT on x64. */
const FEATURE_PROPERTY = { x64: '020000c004000000', arm64: '000000c004000000' };

/** The functions are called through the PLT, and have no landing pads. */
export function requireNoBranchProtection(elf, cpu) {
  const note = elf.content('.note.gnu.property')?.bytes;
  const at = note?.indexOf(FEATURE_PROPERTY[cpu], 0, 'hex') ?? -1;
  if (at !== -1 && note[at + 8] & 1)
    throw new Error('the file enables BTI or IBT; add landing pads in scripts/release/machine-code.mjs');
}

/** A compiler sets the arguments within this distance before a call. */
const ARGUMENT_BYTES = 48;
const PLT_ENTRY_BYTES = 16;

/** Each function decodes the instruction at an offset, and returns undefined if it is another one. */
const DECODERS = {
  x64: {
    step: 1,
    // jmp [rip + distance]
    slot: (code, at, address) =>
      code.readUInt16BE(at) === 0xff25 ? address + 6 + code.readInt32LE(at + 2) : undefined,
    // call or jmp
    distance: (code, at) => ((code[at] & 0xfe) === 0xe8 ? 5 + code.readInt32LE(at + 1) : undefined),
    // mov edi, constant
    firstArgument: (code, at) => (code[at] === 0xbf ? code.readUInt32LE(at + 1) : undefined),
  },
  arm64: {
    step: 4,
    // adrp x16, page; ldr x17, [x16, offset]
    slot(code, at, address) {
      const [adrp, ldr] = [code.readInt32LE(at), code.readInt32LE(at + 4)];
      const pages = (((adrp << 8) >> 13) << 2) | ((adrp >> 29) & 3);
      return (address & ~0xfff) + pages * 0x1000 + ((ldr >> 10) & 0xfff) * 8;
    },
    // bl or b
    distance: (code, at) => ((code[at + 3] & 0x7c) === 0x14 ? (code.readInt32LE(at) << 6) >> 4 : undefined),
    // mov w0 or x0, constant
    firstArgument: (code, at) =>
      (code.readInt32LE(at) & 0x7fe0001f) === 0x52800000 ? (code.readInt32LE(at) >> 5) & 0xffff : undefined,
  },
};

function pltEntryOf(elf, name, decode) {
  const { address, bytes } = elf.content('.plt');
  const slot = elf.slotOf(name);
  for (let at = 0; at < bytes.length; at += PLT_ENTRY_BYTES)
    if (decode.slot(bytes, at, address + at) === slot) return address + at;
  throw new Error(`no PLT entry for ${name}; see scripts/release/assumptions.mjs`);
}

/** Our `__atomic_compare_exchange` traps on any other size, perhaps only in a rare path of the garbage collector. */
export function requireEightByteAtomics(elf, cpu) {
  const decode = DECODERS[cpu];
  const entry = pltEntryOf(elf, '__atomic_compare_exchange', decode);
  const { address, bytes } = elf.content('.text');
  const sizes = [];
  for (let at = ARGUMENT_BYTES; at < bytes.length - 4; at += decode.step) {
    if (decode.distance(bytes, at) !== entry - address - at) continue;
    let size;
    for (let before = at - ARGUMENT_BYTES; before < at; before += decode.step)
      size = decode.firstArgument(bytes, before) ?? size;
    sizes.push(size ?? 'unknown');
  }
  if (sizes.length === 0 || sizes.some((size) => size !== 8))
    throw new Error(
      `__atomic_compare_exchange supports only 8 bytes, but its calls pass [${sizes}]; see scripts/release/machine-code.mjs`,
    );
}
