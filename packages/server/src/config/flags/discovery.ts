// Flags for v2, v3 and DNS discovery.
import { secret, section } from '../flag-spec.ts';

const flag = section('Discovery');

export const discoveryFlags = [
  flag.text(
    'discovery',
    '',
    'URL of the v2 discovery service through which the first members find each other.',
  ),
  flag.choice(
    'discovery-fallback',
    ['exit', 'proxy'],
    'exit',
    "Action when the discovered cluster is full: 'exit' or 'proxy'.",
  ),
  flag.text('discovery-proxy', '', 'HTTP proxy for requests to the discovery service.'),
  flag.text('discovery-srv', '', 'DNS domain whose SRV records list the initial members.'),
  flag.text('discovery-srv-name', '', 'Suffix of the SRV service name.'),
  flag.text('discovery-token', '', 'v3 discovery: cluster token.'),
  flag.list('discovery-endpoints', '', 'v3 discovery: endpoints of the discovery service.'),
  flag.duration('discovery-dial-timeout', '2s', 'v3 discovery: connection timeout.'),
  flag.duration('discovery-request-timeout', '5s', 'v3 discovery: request timeout.'),
  flag.duration('discovery-keepalive-time', '2s', 'v3 discovery: interval between keepalive pings.'),
  flag.duration('discovery-keepalive-timeout', '6s', 'v3 discovery: timeout for keepalive pings.'),
  flag.bool('discovery-insecure-transport', true, 'v3 discovery: connect without TLS.'),
  flag.bool(
    'discovery-insecure-skip-tls-verify',
    false,
    'v3 discovery: skip server certificate verification.',
  ),
  flag.text('discovery-cert', '', 'v3 discovery: client certificate file.'),
  flag.text('discovery-key', '', 'v3 discovery: client key file.'),
  flag.text('discovery-cacert', '', 'v3 discovery: CA file that verifies the service.'),
  flag.text('discovery-server-name', '', "v3 discovery: name to verify in the service's certificate."),
  flag.text('discovery-user', '', 'v3 discovery: username[:password].', secret),
  flag.text('discovery-password', '', 'v3 discovery: password.', secret),
];
