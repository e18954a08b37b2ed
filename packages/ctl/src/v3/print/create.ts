/** The printer of an output format. */
import { ExitCode, ExitError } from '../../cli/exit.ts';
import { stdout } from '../../cli/output.ts';
import { FieldsPrinter } from './fields.ts';
import { JsonPrinter } from './json.ts';
import type { Printer } from './printer.ts';
import { ProtobufPrinter } from './protobuf.ts';
import { SimplePrinter } from './simple.ts';
import { TablePrinter } from './table.ts';

/** Makes each method of a printer write its output in one batch. */
export function batched(printer: Printer): Printer {
  const get = (_: Printer, name: keyof Printer): unknown => {
    const member: unknown = printer[name];
    if (typeof member !== 'function') return member;
    return (...args: unknown[]) => stdout.batch(() => member.apply(printer, args));
  };
  return new Proxy(printer, { get });
}

/** Throws ExitError for an unknown format. */
export function createPrinter(format: string, hex: boolean, version = '3.4'): Printer {
  if (version !== '3.4' && version !== '3.7') {
    throw new ExitError(
      ExitCode.BadFeature,
      `unsupported --output-version ${JSON.stringify(version)}; use 3.4 or 3.7`,
    );
  }
  switch (format) {
    case 'simple':
      return new SimplePrinter(hex, version);
    case 'fields':
      return new FieldsPrinter();
    case 'json':
      return new JsonPrinter(version);
    case 'protobuf':
      return new ProtobufPrinter();
    case 'table':
      return new TablePrinter();
    default:
      throw new ExitError(ExitCode.BadFeature, 'unsupported output format');
  }
}
