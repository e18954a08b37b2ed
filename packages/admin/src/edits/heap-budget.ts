// Estimates the memory that reading a key file takes. Running out of heap cannot be caught, so a file that would not fit
// is refused first.
import type { Bytes } from '../bytes.ts';
import { KeyFileError, type Source } from './key-file-source.ts';

/** Heap bytes per byte of the file: up to two each for the text and the substrings taken from it, and one for the keys and values. */
const FILE_BYTE_BYTES = 5;
const CARRIAGE_RETURN_BYTES = 48;
const CARRIAGE_RETURN = 0x0d;
const JSON_VALUE_BYTES = 500;
const YAML_LEXEME_BYTES = 200;
const YAML_COLLECTION_BYTES = 1000;
/**
 * Heap bytes per character of a double-quoted string. The YAML library builds those one character at a time, and other strings
 * one line at a time.
 */
const YAML_QUOTED_CHARACTER_BYTES = 32;
const YAML_LINE_BYTES = 200;
/**
 * Temporary heap bytes per character of a text while it is unquoted, decoded or split into the lines of a diff. `KEY_BYTE_BYTES`
 * is the same per byte of a key while it is escaped.
 */
const TEXT_CHARACTER_BYTES = 32;
const KEY_BYTE_BYTES = 128;

function countOf<T>(whole: { indexOf(part: T, from?: number): number }, part: T): number {
  let count = 0;
  for (let at = whole.indexOf(part); at !== -1; at = whole.indexOf(part, at + 1)) count++;
  return count;
}

function yamlCost(lexeme: string): number {
  if (/^[[{?-]$/.test(lexeme)) return YAML_COLLECTION_BYTES;
  if (lexeme === ',') return 3 * YAML_LEXEME_BYTES;
  if (lexeme === '\n') return YAML_LEXEME_BYTES;
  if (lexeme[0] === '"') return YAML_LEXEME_BYTES + YAML_QUOTED_CHARACTER_BYTES * lexeme.length;
  return YAML_LEXEME_BYTES + YAML_LINE_BYTES * countOf(lexeme, '\n');
}

/** The constructor and every method throw a KeyFileError if the heap is too small. */
export class HeapBudget {
  readonly #problem: string;
  #freeBytes: number;

  constructor(heapBytes: number, file: Uint8Array) {
    this.#problem = `the file is too large for a heap of ${Math.round(heapBytes / 2 ** 20)} MiB; split it by prefix, or use a larger heap`;
    const textBytes = FILE_BYTE_BYTES * file.length + CARRIAGE_RETURN_BYTES * countOf(file, CARRIAGE_RETURN);
    this.#freeBytes = 0.9 * heapBytes - textBytes;
    if (this.#freeBytes < 0) throw new KeyFileError(this.#problem);
  }

  chargeJsonValue(source: Source, offset: number): void {
    this.#freeBytes -= JSON_VALUE_BYTES;
    this.#require(source, offset, 0);
  }

  chargeYamlLexeme(source: Source, offset: number, lexeme: string): void {
    this.#freeBytes -= yamlCost(lexeme);
    this.#require(source, offset, lexeme[0] === "'" ? TEXT_CHARACTER_BYTES * lexeme.length : 0);
  }

  checkText(source: Source, offset: number, text: string): void {
    this.#require(source, offset, TEXT_CHARACTER_BYTES * text.length);
  }

  checkKey(source: Source, offset: number, key: Bytes): void {
    this.#require(source, offset, KEY_BYTE_BYTES * key.length);
  }

  #require(source: Source, offset: number, bytes: number): void {
    if (this.#freeBytes < bytes) throw source.error(offset, this.#problem);
  }
}
