import { API_LEVEL, QUORATE_VERSION } from '@quorate/base';

/** The output of `etcd --version`. */
export function versionText(): string {
  return [
    `etcd Version: ${API_LEVEL}`,
    'Git SHA: Not provided',
    `Go Version: none (Quorate, Node.js ${process.versions.node})`,
    `Go OS/Arch: ${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
    `Quorate Version: ${QUORATE_VERSION}`,
    '',
  ].join('\n');
}
