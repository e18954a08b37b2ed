// The subcommands of `etcd` and their flags.
import { FatalError } from '@quorate/base';
import {
  type Command,
  type FlagDefinition,
  type Flags,
  flag,
  runCommandTree,
  secretFlag,
} from '@quorate/ctl';
import { createLogger, type Logger } from '@quorate/server';
import { logEarlyFailure, type OnFatal, runService, type Service } from './service.ts';

const NO_EFFECT = 'Accepted for compatibility; has no effect.';

const clusterFlags: readonly FlagDefinition[] = [
  flag('listen-addr', 'string', 'Address to listen on.', '127.0.0.1:23790'),
  flag('endpoints', 'list', 'Comma-separated client endpoints of the members.', '127.0.0.1:2379'),
  flag('discovery-srv', 'string', 'Domain whose SRV records list the endpoints.'),
  flag('discovery-srv-name', 'string', 'Suffix of the SRV service name.'),
  flag('insecure-discovery', 'bool', 'Accept SRV records of endpoints without TLS.'),
];

const securityFlags: readonly FlagDefinition[] = [
  flag('cert', 'string', 'Client certificate file for connections to members.'),
  flag('key', 'string', 'Private key file for --cert.'),
  flag('cacert', 'string', "CA bundle that verifies the members' certificates."),
  flag('insecure-skip-tls-verify', 'bool', "Do not verify the members' certificates. For testing only."),
  secretFlag('user', "name:password for this service's own requests. Default: $ETCD_PROXY_USER."),
  flag('cert-file', 'string', 'Server certificate file of the listener.'),
  flag('key-file', 'string', 'Private key file for --cert-file.'),
  flag('trusted-ca-file', 'string', 'Require client certificates signed by this CA bundle.'),
  flag('client-crl-file', 'string', 'Revocation list for client certificates.'),
  flag('auto-tls', 'bool', 'Listen with a generated self-signed certificate.'),
  flag('self-signed-cert-validity', 'int', 'Validity of the generated certificate, in years.', '1'),
  flag('listen-cipher-suites', 'list', 'Comma-separated TLS cipher suites of the listener.'),
  flag('tls-min-version', 'string', 'Minimum TLS version of the listener: TLS1.2 or TLS1.3.', 'TLS1.2'),
  flag('tls-max-version', 'string', 'Maximum TLS version of the listener: TLS1.2 or TLS1.3.'),
];

const gatewayFlags: readonly FlagDefinition[] = [
  ...clusterFlags,
  flag('trusted-ca-file', 'string', 'CA bundle that verifies the endpoints found by --discovery-srv.'),
  flag('retry-delay', 'duration', 'How long a failed endpoint is avoided.', '1m0s'),
  flag(
    'health-check-interval',
    'duration',
    'Interval between health checks of members; 0 disables them.',
    '1s',
  ),
];

const grpcProxyFlags: readonly FlagDefinition[] = [
  ...clusterFlags,
  ...securityFlags,
  flag('data-dir', 'string', 'Directory for the certificate of --auto-tls.', 'default.proxy'),
  flag('metrics-addr', 'string', 'Additional URL that serves only health and metrics.'),
  flag('namespace', 'string', 'Prefix to add to every key.'),
  flag(
    'advertise-client-url',
    'string',
    "Address in the member list. Default: --listen-addr. Pass '' to list the real members.",
  ),
  flag('resolver-prefix', 'string', 'Key prefix under which proxies register.'),
  flag('resolver-ttl', 'int', "TTL of this proxy's registration, in seconds; 0 does not register it."),
  flag(
    'endpoints-auto-sync-interval',
    'duration',
    'Interval for updating the endpoints from the member list; 0 disables it.',
  ),
  flag('max-send-bytes', 'int', 'Maximum size of a request, in bytes.', '1572864'),
  flag('max-recv-bytes', 'int', 'Maximum size of a response, in bytes.', '2147483647'),
  flag('max-concurrent-streams', 'int', 'Maximum concurrent streams per client connection.', '4294967295'),
  flag(
    'dial-keepalive-time',
    'duration',
    'Idle time before a member is pinged, at least 10s; 0 disables it.',
    '10s',
  ),
  flag('dial-keepalive-timeout', 'duration', 'Timeout for a ping to a member.', '20s'),
  flag('grpc-keepalive-min-time', 'duration', "Minimum interval between a client's pings.", '5s'),
  flag(
    'grpc-keepalive-interval',
    'duration',
    'Idle time before a client is pinged; 0 disables it.',
    '2h0m0s',
  ),
  flag('grpc-keepalive-timeout', 'duration', 'Timeout for a ping to a client; 0 disables it.', '20s'),
  flag(
    'experimental-serializable-ordering',
    'bool',
    'Never return an older revision than before. Disables the cache.',
  ),
  flag('experimental-enable-grpc-logging', 'bool', 'Log the method and client address of every call.'),
  flag('experimental-leasing-prefix', 'string', NO_EFFECT),
  flag('permit-without-stream', 'bool', NO_EFFECT),
  flag('enable-pprof', 'bool', NO_EFFECT),
  flag('debug', 'bool', NO_EFFECT),
];

const discoveryFlags: readonly FlagDefinition[] = [
  ...securityFlags,
  flag('listen-addr', 'string', 'Address to listen on.', '127.0.0.1:8087'),
  flag('advertise-url', 'string', 'Base of the token URLs. Default: the URL that the client used.'),
  flag('data-dir', 'string', 'Directory that stores the tokens.', 'discovery.etcd'),
  flag('endpoints', 'list', 'Store the tokens in this cluster, through its v2 API, instead of --data-dir.'),
  flag('token-ttl', 'duration', 'Lifetime of a token; 0 keeps tokens forever.', '168h0m0s'),
];

interface ServiceModule {
  start(flags: Flags, logger: Logger, onFatal: OnFatal): Promise<Service>;
}

function service(
  name: string,
  summary: string,
  definitions: readonly FlagDefinition[],
  load: () => Promise<ServiceModule>,
): Command {
  return {
    name,
    summary,
    flags: definitions,
    load:
      async () =>
      ({ args, flags }) => {
        if (args.length > 0)
          throw new FatalError(`unexpected argument ${JSON.stringify(args[0])}; see --help`);
        const logger = createLogger({ level: 'info', outputs: ['stderr'], format: undefined });
        checkFlags(flags, logger);
        return runService(logger, async (onFatal) => (await load()).start(flags, logger, onFatal));
      },
  };
}

function checkFlags(flags: Flags, logger: Logger): void {
  for (const { name, kind, usage } of flags.definitions) {
    if (usage === NO_EFFECT && flags.changed(name)) logger.warn(`--${name} has no effect`);
    if ((kind === 'int' || kind === 'duration') && flags.int(name) < 0)
      throw new FatalError(`--${name} must not be negative`);
  }
}

const etcd: Command = {
  name: 'etcd',
  summary: 'Run a proxy or the discovery service.',
  commands: [
    {
      name: 'gateway',
      summary: 'Forward TCP connections to a cluster.',
      commands: [
        service(
          'start',
          'Run the TCP gateway until it is stopped.',
          gatewayFlags,
          () => import('./gateway.ts'),
        ),
      ],
    },
    {
      name: 'grpc-proxy',
      summary: 'Proxy the v3 API, with watch coalescing, a cache and namespaces.',
      commands: [
        service(
          'start',
          'Run the gRPC proxy until it is stopped.',
          grpcProxyFlags,
          () => import('./grpc-proxy.ts'),
        ),
      ],
    },
    service(
      'discovery-service',
      'Issue and serve token URLs for --discovery.',
      discoveryFlags,
      () => import('./discovery-service.ts'),
    ),
  ],
};

/** Resolves with 0 once the service is running or its help is printed, and otherwise with the exit code. */
export function runSubcommand(args: readonly string[]): Promise<number> {
  return runCommandTree(etcd, args, (message) => logEarlyFailure(new FatalError(message)));
}
