/** certs: a CA and the certificates of members and clients. */
import { shellWord } from '@quorate/admin';
import { Authority, type Identity, MEMBER_COMMON_NAME } from '@quorate/tls/issuing';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';

function parseMember(text: string): Identity {
  const [, name, hosts] = /^([^=]*)=(.+)$/s.exec(text) ?? [];
  if (name === undefined || hosts === undefined) {
    throw badArgs(`--member takes NAME=HOST[,HOST...], not ${JSON.stringify(text)}`);
  }
  return { name, hosts: hosts.split(',').map((host) => host.trim().replace(/^\[(.*)\]$/, '$1')) };
}

function flagLines(authority: Authority, { name, hosts }: Identity): string[] {
  const [cert, key, ca] = [
    authority.path(name, 'crt'),
    authority.path(name, 'key'),
    authority.path('ca', 'crt'),
  ].map(shellWord);
  if (hosts === undefined) return [`--cacert ${ca} --cert ${cert} --key ${key}`];
  const port = (kind: string): string =>
    `--${kind}cert-file ${cert} --${kind}key-file ${key} --${kind}trusted-ca-file ${ca} --${kind}client-cert-auth`;
  return [port(''), port('peer-'), `--peer-cert-allowed-cn ${MEMBER_COMMON_NAME}`];
}

export async function certs({ args, flags }: Invocation): Promise<void> {
  if (args.length > 0)
    throw badArgs(`unexpected argument ${JSON.stringify(args[0])}; repeat --member, --client or --proxy`);
  if (flags.string('dir') === '') throw badArgs('--dir is required');
  if (flags.int('days') < 1) throw badArgs('--days must be at least 1');
  const identities = [
    ...flags.list('member').map(parseMember),
    ...flags.list('client').map((name) => ({ name })),
    ...flags.list('proxy').map((name) => ({ name, isProxy: true })),
  ];
  const authority = new Authority(flags.string('dir'));
  for (const issued of await authority.issue(identities, flags.int('days'))) {
    const { name, hosts, role, isRenewal, notAfter } = issued;
    const subject = `${role} ${name}${hosts === undefined ? '' : ` (${hosts.join(', ')})`}`;
    stdout.write(
      `${isRenewal ? 'Renewed' : 'Issued'} ${subject} until ${notAfter.toISOString().slice(0, 10)}:\n`,
    );
    stdout.write(`  ${flagLines(authority, issued).join(' \\\n  ')}\n`);
  }
  stdout.write(
    `Keep ${authority.path('ca', 'key')} off the members: it is needed only to issue and renew.\n`,
  );
}
