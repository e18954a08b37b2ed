// Flags for authentication.
import { section } from '../flag-spec.ts';

const flag = section('Auth');

export const authFlags = [
  flag.text(
    'auth-token',
    'simple',
    "Type of v3 authentication tokens: 'simple', or 'jwt' followed by options.",
  ),
  flag.text(
    'root-password-file',
    '',
    'If v3 authentication is off at startup, enable it with this root password before serving clients.',
    { field: 'rootPasswordFile' },
  ),
  flag.int('bcrypt-cost', 10, 'bcrypt cost factor for password hashes.', { min: 0 }),
  flag.int('auth-token-ttl', 300, 'Time after which an unused simple token expires, in seconds.', { min: 0 }),
];
