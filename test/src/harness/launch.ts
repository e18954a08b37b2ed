// Runs a program with exactly the given arguments until its test ends.
import type { TestContext } from 'node:test';
import { Child } from './child.ts';

export function launch(
  t: TestContext,
  file: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Child {
  const child = new Child([file, ...args], { env });
  t.after(() => child.dispose().then(() => child.exited));
  return child;
}
