/** Whether a member's responses to progress requests can be used to resume a watch. */
import { StatusRequest, services } from '@quorate/proto';
import type { Caller } from './caller.ts';
import { hasReason } from './request-error.ts';

/** The first patch releases in which a progress response cannot overtake events. */
const FIRST_SAFE_PATCH: Readonly<Record<string, number>> = { '3.4': 31, '3.5': 13 };

export function hasOrderedProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part, 10));
  return (
    major > 3 || minor > 5 || patch >= (FIRST_SAFE_PATCH[`${major}.${minor}`] ?? Number.POSITIVE_INFINITY)
  );
}

/** Asks the member in use. Throws RequestError. */
export async function askForOrderedProgress(caller: Pick<Caller, 'unary'>): Promise<boolean> {
  try {
    const { version } = await caller.unary(services.Maintenance.Status, StatusRequest.create());
    return hasOrderedProgress(version);
  } catch (error) {
    // Only newer versions restrict Status, and those all have ordered progress.
    if (hasReason(error, 'permissionDenied')) return true;
    throw error;
  }
}
