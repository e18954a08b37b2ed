import { InternalErrors } from '../../../contracts/internal-errors.ts';
import { silentLogger } from '../../../contracts/logger.ts';

/** For test members: a bug throws, so that a test or a fuzzer cannot take its INTERNAL status for a refusal. */
export function crashingInternalErrors(): InternalErrors {
  return new InternalErrors({
    ...silentLogger,
    error(_message, fields) {
      throw new Error(String(fields?.['error']));
    },
  });
}
