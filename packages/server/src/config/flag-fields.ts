// The typed fields that flag rows declare with `field`. The row is the only source of a field's name, type
// and default.
import type { FlagSpec } from './flag-spec.ts';
import { type FlagRow, flagTable } from './flag-table.ts';
import { Settings } from './settings.ts';

/** Durations are in ms. */
export type FlagFields = {
  readonly [Row in FlagRow as NonNullable<Row['field']>]: NonNullable<Row['valueType']>;
};

export function flagFields(settings: Settings): FlagFields {
  const fields: Record<string, unknown> = {};
  for (const spec of flagTable) if (spec.field !== undefined) fields[spec.field] = readValue(settings, spec);
  return fields as FlagFields;
}

function readValue(settings: Settings, spec: FlagSpec): unknown {
  const value = parsedValue(settings, spec);
  const isZero = value === 0 || (spec.kind.type === 'int' && (value as number) < 0);
  return spec.zeroIsDefault && isZero ? parsedValue(new Settings(), spec) : value;
}

function parsedValue(settings: Settings, { name, kind }: FlagSpec): unknown {
  switch (kind.type) {
    case 'bool':
      return settings.bool(name);
    case 'int':
      return settings.int(name);
    case 'duration':
      return settings.durationMs(name);
    case 'list':
    case 'urls':
      return settings.list(name);
    case 'string':
    case 'choice':
      return settings.text(name);
  }
}
