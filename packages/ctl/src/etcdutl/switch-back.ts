/** switch-back: prepares a stopped member's data directory for Go etcd. */
import { statSync } from 'node:fs';
import { hex64 } from '@quorate/base';
import { switchBack as convert } from '@quorate/recovery';
import { dataPaths } from '@quorate/server/internal';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { holdMember } from './hold.ts';

const GO_DEFAULT_QUOTA_BYTES = 2 * 2 ** 30;

export async function switchBack(invocation: Invocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0) throw badArgs('switch-back takes no arguments; name the member with --data-dir');
  const [, minor] = /^v?3\.([4-7])(?:\.\d+)?$/.exec(flags.string('target-version')) ?? [];
  if (minor === undefined)
    throw badArgs('--target-version must be the version of Go etcd: 3.4, 3.5, 3.6 or 3.7');
  const paths = dataPaths(flags.string('data-dir'), flags.string('wal-dir'));
  const { releaseWal, release } = holdMember(invocation, { acceptsGoEtcd: true });
  // The store's timers do not keep the process alive.
  const keepAlive = setInterval(() => {}, 60_000);
  try {
    const target = { major: 3, minor: Number(minor) };
    const { plan, copy } = await convert({ paths, target, releaseWal });
    const { size } = statSync(paths.boltPath);
    const lines = [
      copy === undefined
        ? `${paths.dataDir} already is a directory of Go etcd; its data was not changed.`
        : `Converted ${paths.dataDir} for Go etcd 3.${minor}. Its earlier files are in ${copy}.`,
      `Start Go etcd as member ${hex64(plan.memberId)} with the same flags, except those that only Quorate has.`,
    ];
    if (plan.hasV2Data) lines.push('It serves the v2 keys only with --enable-v2.');
    if (size > 0.8 * GO_DEFAULT_QUOTA_BYTES) {
      lines.push(
        `It counts all ${size} bytes of its database against --quota-backend-bytes (default 2 GiB).`,
      );
    }
    stdout.write(`${lines.join('\n')}\n`);
  } finally {
    clearInterval(keepAlive);
    release();
  }
}
