/** Warns of options that have no effect. The warning omits their values, which may be secrets. */
export function warnOfIgnoredOptions(
  owner: string,
  options: object,
  known: Readonly<Record<string, true>>,
  replacements?: ReadonlyMap<string, string>,
): void {
  for (const [name, value] of Object.entries(options)) {
    if (Object.hasOwn(known, name) || value === undefined) continue;
    const replacement = replacements?.get(name) ?? `one of ${Object.keys(known).join(', ')}`;
    process.emitWarning(`${owner} ignores the option ${JSON.stringify(name)}; use ${replacement}`, {
      code: 'QUORATE_UNKNOWN_OPTION',
    });
  }
}
