/** A v2 client for a v3 command, whose endpoints may lack a scheme. */
import { V2Client, type V2ClientOptions } from '@quorate/client';
import { badArgs } from '../cli/exit.ts';

/** @throws ExitError */
export function openV2Client(
  given: readonly string[],
  options: Omit<V2ClientOptions, 'endpoints'>,
): V2Client {
  const endpoints = given.map((endpoint) =>
    endpoint.includes('://') ? endpoint : `${options.tls ? 'https' : 'http'}://${endpoint}`,
  );
  const invalid = endpoints.find((endpoint) => !URL.canParse(endpoint));
  if (invalid !== undefined) throw badArgs(`the v2 endpoint ${JSON.stringify(invalid)} is not a URL`);
  return new V2Client({ ...options, endpoints });
}
