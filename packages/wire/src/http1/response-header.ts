// Validates and formats the headers of HTTP/1.1 responses.
import { isValidValue } from '../hpack/header-field.ts';

const NAME = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/;
/** A bounded cache that maps header names to lower case. */
const lowerNames = new Map<string, string>();
const REMEMBERED_NAMES = 256;

/** @throws TypeError */
export function lower(name: string): string {
  const known = lowerNames.get(name);
  if (known !== undefined) return known;
  if (!NAME.test(name)) throw new TypeError(`invalid header name ${JSON.stringify(name)}`);
  const made = name.toLowerCase();
  if (lowerNames.size < REMEMBERED_NAMES) lowerNames.set(name, made);
  return made;
}

export interface Header {
  readonly lower: string;
  readonly value: string | number | readonly string[];
  /** As sent, with line ends. */
  readonly lines: string;
}

/** The last formatted header of each name, cached because most headers repeat from response to response. */
const recent = new Map<string, Header>();

/** @throws TypeError for an invalid name or value */
export function responseHeader(name: string, value: Header['value']): Header {
  const known = recent.get(name);
  if (known !== undefined && known.value === value) return known;
  const lines = typeof value === 'number' ? `${name}: ${value}\r\n` : checkedLines(name, value);
  const header = { lower: known?.lower ?? lower(name), value, lines };
  if (typeof value !== 'object' && (known !== undefined || recent.size < REMEMBERED_NAMES))
    recent.set(name, header);
  return header;
}

function checkedLines(name: string, value: string | readonly string[]): string {
  let lines = '';
  for (const text of typeof value === 'object' ? value : [String(value)]) {
    if (!isValidValue(text) || /[^\t\x20-\x7e\x80-\xff]/.test(text)) {
      throw new TypeError(`invalid value of header ${name}`);
    }
    lines += `${name}: ${text}\r\n`;
  }
  return lines;
}
