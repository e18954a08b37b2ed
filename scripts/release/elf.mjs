// Reads and edits 64-bit little-endian ELF files. Field offsets are those of the System V ABI, chapters 4 and 5.
// No edit moves anything that is loaded.
import assert from 'node:assert/strict';

const SEGMENT_HEADER_BYTES = 56;
const SECTION_HEADER_BYTES = 64;
/** The size of a symbol and of a relocation. */
const ENTRY_BYTES = 24;
const DYNAMIC_ENTRY_BYTES = 16;
const CODE_ALIGNMENT = 16;

const PT_LOAD = 1;
const PF_X = 1;
const SHF_ALLOC = 2;
const STV_HIDDEN = 2;
const DT_NEEDED = 1;
const DT_VERNEEDNUM = 0x6fffffff;
const VER_NDX_GLOBAL = 1;

const alignUp = (value, alignment) => Math.ceil(value / alignment) * alignment;
const offsets = (start, count, step) => Array.from({ length: count }, (_, index) => start + index * step);

export class Elf {
  /** Edits change `bytes` in place. */
  constructor(bytes) {
    assert.equal(bytes.toString('latin1', 0, 6), '\x7fELF\x02\x01', 'not a 64-bit little-endian ELF file');
    this.bytes = bytes;
  }

  /** The names of the shared libraries that it needs. */
  libraries() {
    return this.#dynamicEntries(DT_NEEDED).map((at) => this.#dynamicString(this.#word(at + 8)));
  }

  /** The symbol versions that it needs, such as GLIBC_2.28. */
  versions() {
    return this.#versionNeeds().flatMap(({ versions }) => versions.map(({ name }) => name));
  }

  /** @returns a section's address and a view of its bytes, if it exists */
  content(name) {
    const section = this.#sections().find((one) => one.name === name);
    if (section === undefined) return undefined;
    return {
      address: section.address,
      bytes: this.bytes.subarray(section.offset, section.offset + section.size),
    };
  }

  removeLibrary(name) {
    const at = this.#dynamicEntries(DT_NEEDED)[this.libraries().indexOf(name)];
    const { offset, size } = this.#section('.dynamic');
    this.bytes.copyWithin(at, at + DYNAMIC_ENTRY_BYTES, offset + size);
  }

  /** Lets the imports of these versions bind to any version. @returns their names */
  removeVersions(names) {
    const needs = this.#versionNeeds();
    const isRemoved = ({ name }) => names.includes(name);
    const removed = needs.flatMap(({ versions }) => versions.filter(isRemoved).map(({ index }) => index));
    const imports = this.#imports().filter(({ versionAt }) =>
      removed.includes(this.bytes.readUInt16LE(versionAt)),
    );
    for (const { versionAt } of imports) this.bytes.writeUInt16LE(VER_NDX_GLOBAL, versionAt);
    this.#writeVersionNeeds(
      needs
        .map(({ record, versions }) => ({ record, versions: versions.filter((one) => !isRemoved(one)) }))
        .filter(({ versions }) => versions.length > 0),
    );
    return imports.map(({ name }) => name);
  }

  /** The address at which the dynamic linker stores a pointer to an imported function. */
  slotOf(name) {
    const { index } = this.#import(name);
    const relocation = this.#entries('.rela.plt', ENTRY_BYTES).find(
      (at) => this.bytes.readUInt32LE(at + 12) === index,
    );
    return this.#word(relocation);
  }

  /**
   * Turns an import into a function of the file itself, which it places in the padding after the file's code.
   * @param codeAt returns the function's bytes for its address
   */
  define(name, codeAt) {
    const segments = this.#loadedSegments();
    const segment = segments.find(({ flags }) => flags & PF_X);
    const end = segment.address + segment.size;
    const address = alignUp(end, CODE_ALIGNMENT);
    const code = codeAt(address);
    const size = address + code.length - segment.address;
    const next = segments[segments.indexOf(segment) + 1];
    const nextPage = next.address - (next.address % segment.alignment);
    assert.ok(
      segment.offset + size <= next.offset && segment.address + size <= nextPage,
      `no room for ${name}`,
    );
    code.copy(this.bytes, segment.offset + size - code.length);
    for (const field of [32, 40]) this.#setWord(segment.at + field, size);
    // `strip` keeps only what belongs to a section.
    const section = this.#sections().find((one) => one.address + one.size === end);
    this.#setWord(section.at + 32, section.size + size - segment.size);

    // The dynamic linker does not look up a hidden symbol.
    const { at } = this.#import(name);
    this.bytes[at + 5] = STV_HIDDEN;
    this.bytes.writeUInt16LE(section.index, at + 6);
    this.#setWord(at + 8, address);
  }

  /** Node.js leaves wrong addresses in two section headers when it embeds an application, and `strip` would drop both sections. */
  repairSectionAddresses() {
    const [note, data, bss] = ['.note.node.sea', '.data', '.bss'].map((name) => this.#section(name));
    const segmentOf = ({ offset }) => this.#loadedSegments().findLast((one) => one.offset <= offset);
    this.#setWord(note.at + 16, segmentOf(note).address + note.offset - segmentOf(note).offset);
    const { at, address, offset, size } = segmentOf(data);
    this.#setWord(bss.at + 16, address + this.#word(at + 40) - bss.size);
    this.#setWord(bss.at + 24, offset + size);
  }

  /** @returns a copy without the sections that are not loaded: debug information and the static symbol table */
  stripped() {
    const sections = this.#sections();
    const names = this.#section('.shstrtab');
    const kept = [...sections.filter(({ index, flags }) => index === 0 || flags & SHF_ALLOC), names];
    assert.equal(kept.at(-2).index, kept.length - 2, 'stripping would renumber the sections');
    const end = Math.max(...this.#loadedSegments().map(({ offset, size }) => offset + size));
    const tableAt = alignUp(end + names.size, 8);
    const copy = new Elf(
      Buffer.concat([
        this.bytes.subarray(0, end),
        this.bytes.subarray(names.offset, names.offset + names.size),
        Buffer.alloc(tableAt - end - names.size),
        ...kept.map(({ at }) => this.bytes.subarray(at, at + SECTION_HEADER_BYTES)),
      ]),
    );
    copy.#setWord(40, tableAt);
    copy.bytes.writeUInt16LE(kept.length, 60);
    copy.bytes.writeUInt16LE(kept.length - 1, 62);
    copy.#setWord(copy.bytes.length - SECTION_HEADER_BYTES + 24, end);
    return copy.bytes;
  }

  #word(at) {
    return Number(this.bytes.readBigUInt64LE(at));
  }

  #setWord(at, value) {
    this.bytes.writeBigUInt64LE(BigInt(value), at);
  }

  #string(at) {
    return this.bytes.toString('latin1', at, this.bytes.indexOf(0, at));
  }

  #dynamicString(offset) {
    return this.#string(this.#section('.dynstr').offset + offset);
  }

  #loadedSegments() {
    return offsets(this.#word(32), this.bytes.readUInt16LE(56), SEGMENT_HEADER_BYTES)
      .filter((at) => this.bytes.readUInt32LE(at) === PT_LOAD)
      .map((at) => ({
        at,
        flags: this.bytes.readUInt32LE(at + 4),
        offset: this.#word(at + 8),
        address: this.#word(at + 16),
        size: this.#word(at + 32),
        alignment: this.#word(at + 48),
      }));
  }

  #sections() {
    const headers = offsets(this.#word(40), this.bytes.readUInt16LE(60), SECTION_HEADER_BYTES);
    const names = this.#word(headers[this.bytes.readUInt16LE(62)] + 24);
    return headers.map((at, index) => ({
      at,
      index,
      name: this.#string(names + this.bytes.readUInt32LE(at)),
      flags: this.#word(at + 8),
      address: this.#word(at + 16),
      offset: this.#word(at + 24),
      size: this.#word(at + 32),
    }));
  }

  #section(name) {
    return this.#sections().find((one) => one.name === name) ?? assert.fail(`no section ${name}`);
  }

  #entries(section, entryBytes) {
    const { offset, size } = this.#section(section);
    return offsets(offset, size / entryBytes, entryBytes);
  }

  #dynamicEntries(tag) {
    return this.#entries('.dynamic', DYNAMIC_ENTRY_BYTES).filter((at) => this.#word(at) === tag);
  }

  #imports() {
    const versions = this.#section('.gnu.version').offset;
    return this.#entries('.dynsym', ENTRY_BYTES)
      .map((at, index) => ({ at, index, versionAt: versions + 2 * index }))
      .filter(({ at }) => this.bytes.readUInt16LE(at + 6) === 0)
      .map((symbol) => ({ ...symbol, name: this.#dynamicString(this.bytes.readUInt32LE(symbol.at)) }));
  }

  #import(name) {
    return this.#imports().find((one) => one.name === name) ?? assert.fail(`no import ${name}`);
  }

  /** Libraries and their versions are both lists of 16-byte records, which end in the distance to the next record. */
  #linkedRecords(at) {
    const record = Buffer.from(this.bytes.subarray(at, at + 16));
    const next = record.readUInt32LE(12);
    return [{ at, record }, ...(next === 0 ? [] : this.#linkedRecords(at + next))];
  }

  #versionNeeds() {
    return this.#linkedRecords(this.#section('.gnu.version_r').offset).map((library) => ({
      record: library.record,
      versions: this.#linkedRecords(library.at + library.record.readUInt32LE(8)).map(({ record }) => ({
        record,
        index: record.readUInt16LE(6),
        name: this.#dynamicString(record.readUInt32LE(8)),
      })),
    }));
  }

  #writeVersionNeeds(needs) {
    const link = (records) => {
      for (const record of records) record.writeUInt32LE(record === records.at(-1) ? 0 : record.length, 12);
      return Buffer.concat(records);
    };
    const libraries = needs.map(({ record, versions }) => {
      record.writeUInt16LE(versions.length, 2);
      record.writeUInt32LE(record.length, 8);
      return Buffer.concat([record, link(versions.map((one) => one.record))]);
    });
    const section = this.#section('.gnu.version_r');
    link(libraries).copy(this.bytes, section.offset);
    this.bytes.writeUInt32LE(needs.length, section.at + 44);
    this.#setWord(this.#dynamicEntries(DT_VERNEEDNUM)[0] + 8, needs.length);
  }
}
