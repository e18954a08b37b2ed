// Flags for TLS and browser access.
import { noop, section } from '../flag-spec.ts';

const flag = section('Security');

export const securityFlags = [
  flag.text('cert-file', '', 'TLS certificate file for the client listeners.'),
  flag.text('key-file', '', 'Private key file for --cert-file.'),
  flag.text(
    'client-cert-file',
    '',
    'The JSON gateway runs in process and needs no client certificate.',
    noop,
  ),
  flag.text('client-key-file', '', 'See --client-cert-file.', noop),
  flag.bool('client-cert-auth', false, 'Require clients to present a certificate from --trusted-ca-file.'),
  flag.text('client-crl-file', '', 'Certificate revocation list for client certificates.'),
  flag.list('client-cert-allowed-cn', '', 'Accept only client certificates with one of these common names.'),
  flag.list(
    'client-cert-allowed-hostname',
    '',
    'Accept only client certificates valid for one of these hosts.',
  ),
  flag.text(
    'trusted-ca-file',
    '',
    'CA file that verifies client certificates. Setting it makes them required.',
    { aliases: ['ca-file'] },
  ),
  flag.bool('auto-tls', false, 'Generate a self-signed certificate for the client listeners.'),
  flag.text('peer-cert-file', '', 'TLS certificate file for peer connections.'),
  flag.text('peer-key-file', '', 'Private key file for --peer-cert-file.'),
  flag.text(
    'peer-client-cert-file',
    '',
    'Certificate file for outgoing peer connections; defaults to --peer-cert-file.',
  ),
  flag.text('peer-client-key-file', '', 'Private key file for --peer-client-cert-file.'),
  flag.bool(
    'peer-client-cert-auth',
    false,
    'Require peers to present a certificate from --peer-trusted-ca-file.',
  ),
  flag.text(
    'peer-trusted-ca-file',
    '',
    'CA file that verifies peer certificates. Setting it makes them required.',
    { aliases: ['peer-ca-file'] },
  ),
  flag.list('peer-cert-allowed-cn', '', 'Accept only peer certificates with one of these common names.'),
  flag.list('peer-cert-allowed-hostname', '', 'Accept only peer certificates valid for one of these hosts.'),
  flag.bool('peer-auto-tls', false, 'Generate a self-signed certificate for peer connections.'),
  flag.text('peer-crl-file', '', 'Certificate revocation list for incoming peer connections.'),
  flag.bool(
    'peer-skip-client-san-verification',
    false,
    "Do not check a peer's source address against its certificate.",
    { aliases: ['experimental-peer-skip-client-san-verification'] },
  ),
  flag.int('self-signed-cert-validity', 1, 'Validity of generated certificates, in years.', {
    min: 0,
    field: 'selfSignedCertYears',
    zeroIsDefault: true,
  }),
  flag.list('cipher-suites', '', "Allowed TLS cipher suites, by their Go names; empty uses Go's defaults.", {
    field: 'cipherSuites',
  }),
  flag.choice(
    'tls-min-version',
    ['', 'TLS1.2', 'TLS1.3'],
    'TLS1.2',
    "Minimum TLS version: 'TLS1.2' or 'TLS1.3'.",
    { field: 'tlsMinVersion' },
  ),
  flag.choice('tls-max-version', ['', 'TLS1.2', 'TLS1.3'], '', "Maximum TLS version; empty means 'TLS1.3'.", {
    field: 'tlsMaxVersion',
  }),
  flag.list('cors', '', "Origins of further web pages that may use the HTTP APIs; '*' allows every page.", {
    field: 'cors',
  }),
  flag.list('host-whitelist', '*', 'Allowed Host headers of HTTP requests without TLS.', {
    field: 'hostWhitelist',
  }),
];
