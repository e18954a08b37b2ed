/** The options of a test that uses something that Windows lacks. */
export function needsUnix(what: string): { readonly skip: string | false } {
  return { skip: process.platform === 'win32' && `needs ${what}` };
}
