// Web platform types that the declarations of age-encryption and aws4fetch use, but the declarations of Node.js 20 lack.
import type { webcrypto } from 'node:crypto';

declare global {
  type CryptoKey = webcrypto.CryptoKey;
  type AuthenticationExtensionsPRFValues = unknown;
  type HeadersInit = NonNullable<RequestInit['headers']>;
  type BodyInit = NonNullable<RequestInit['body']>;
}
