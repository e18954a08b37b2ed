// Flags for logging.
import { noop, section } from '../flag-spec.ts';

const flag = section('Logging');

export const loggingFlags = [
  flag.choice('logger', ['zap', 'capnslog'], 'zap', 'Logs are always structured; see --log-format.', noop),
  flag.list(
    'log-outputs',
    'default',
    "Log destinations: 'default', 'stderr', 'stdout', 'systemd/journal' or file paths.",
    {
      aliases: ['log-output'],
    },
  ),
  flag.choice(
    'log-level',
    ['debug', 'info', 'warn', 'error', 'panic', 'fatal'],
    'info',
    "Minimum log level: 'debug', 'info', 'warn', 'error', 'panic' or 'fatal'.",
  ),
  flag.choice(
    'log-format',
    ['json', 'console'],
    'json',
    "Log format: 'json' or 'console'. A bare 'etcd' on a terminal uses 'console'.",
  ),
  flag.bool('enable-log-rotation', false, 'Rotate the log file named by --log-outputs.'),
  flag.text(
    'log-rotation-config-json',
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    'Log rotation settings: maxsize in MiB, maxage in days, and the number of backups.',
  ),
  flag.duration(
    'warning-unary-request-duration',
    '300ms',
    'Log a warning for unary requests slower than this.',
    { aliases: ['experimental-warning-unary-request-duration'], field: 'warningUnaryRequestDurationMs' },
  ),
  flag.bool('debug', false, 'Same as --log-level=debug.'),
  flag.text('log-package-levels', '', 'Use --log-level, which applies to all packages.', noop),
];
