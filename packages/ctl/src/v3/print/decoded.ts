/** `--decode` of get and watch: prints Kubernetes objects as YAML, and other values as they are. */
import type { KeyValue } from '@quorate/proto';
import { badArgs } from '../../cli/exit.ts';
import type { Flags } from '../../cli/flag-set.ts';
import { batched } from './create.ts';
import type { Printer } from './printer.ts';
import { SimplePrinter } from './simple.ts';

/** The printer to use in place of `printer`. Throws ExitError if the global `flags` ask for another format. */
export async function decodingPrinter(printer: Printer, flags: Flags): Promise<Printer> {
  if (!printer.simple) throw badArgs('--decode is only for `--write-out=simple`');
  if (flags.bool('hex')) throw badArgs('`--decode` and `--hex` are mutually exclusive');
  const { decodeKubernetes } = await import('@quorate/admin/kubernetes');
  const decoding = new SimplePrinter(false);
  let previous: 'object' | 'other' | undefined;
  decoding.valueOnly = printer.valueOnly;
  decoding.formatValue = ({ value, modRevision }: KeyValue): Uint8Array => {
    const decoded = decodeKubernetes(Buffer.from(value).toString('latin1'), { revision: modRevision });
    // Without keys between them, objects need a separator to remain valid YAML.
    const separates = printer.valueOnly && (previous === 'object' || (previous && decoded));
    previous = decoded ? 'object' : 'other';
    return Buffer.concat([
      Buffer.from(separates ? '---\n' : ''),
      decoded ? Buffer.from(decoded.text) : value,
    ]);
  };
  return batched(decoding);
}
