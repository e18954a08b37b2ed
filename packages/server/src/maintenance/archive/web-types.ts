// Web platform types that the declarations of age-encryption and aws4fetch use, but the declarations of Node.js lack.
export {};

declare global {
  type AuthenticationExtensionsPRFValues = unknown;
  type HeadersInit = NonNullable<RequestInit['headers']>;
  type BodyInit = NonNullable<RequestInit['body']>;
}
