// Enumerates the inputs of a rule over small domains, so that a test meets every boundary.

/** Every list of `length` values, with repetition. */
export function sequences<const T>(values: readonly T[], length: number): T[][] {
  if (length === 0) return [[]];
  return sequences(values, length - 1).flatMap((start) => values.map((value) => [...start, value]));
}

/** Every subset, each in the order of `values`. */
export function subsets<const T>(values: readonly T[]): T[][] {
  return sequences([false, true], values.length).map((has) => values.filter((_, at) => has[at]));
}

/** Every object that takes each field from the list of that name. */
export function combinations<const T extends Record<string, readonly unknown[]>>(
  domains: T,
): { [Name in keyof T]: T[Name][number] }[] {
  let cases: object[] = [{}];
  for (const [name, values] of Object.entries(domains))
    cases = cases.flatMap((fields) => values.map((value) => ({ ...fields, [name]: value })));
  return cases as { [Name in keyof T]: T[Name][number] }[];
}
