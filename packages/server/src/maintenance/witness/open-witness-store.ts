import type { WitnessSettings } from '../../config/witness-url.ts';
import type { WitnessStore } from '../../contracts/witness-store.ts';
import type { Environment } from '../archive/stores/aws-request.ts';
import { DirectoryWitness } from './directory-witness.ts';
import { S3Witness } from './s3-witness.ts';

/** Does no I/O. @param environment the AWS_* variables */
export function openWitnessStore(
  { location }: WitnessSettings,
  environment: Environment = process.env,
): WitnessStore {
  return location.kind === 'file'
    ? new DirectoryWitness(location.path)
    : new S3Witness(location, environment);
}
