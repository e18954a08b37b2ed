// Runs the operations guides on m1 and m3, with a witness in place of m2. The commands are those for three members, less the ones for
// m2, and must print the same, except where the output counts the members.
import { test } from 'node:test';
import type { Example } from './console-blocks.ts';
import { examplesOf, skip } from './hosts.ts';
import { followGuides, LOSE_DISK, type Site, UNTIL_PROMOTED } from './runbooks.ts';

const WITNESS = '/mnt/archive/witness';
const signal = (name: string): string => `kill -${name} $(cat $HOST_FILES/main-pid)`;

/** What three members print, and what a pair prints instead. */
const OUTPUTS: readonly (readonly [RegExp, string])[] = [
  [
    /^The cluster can survive 1 member failure.*/m,
    'The pair can survive the failure of either member. 2 of 2 …',
  ],
  [
    /^The cluster cannot survive another failure.*/m,
    'The pair cannot survive the failure of m1. 1 of 2 … m1 has served alone …',
  ],
  [/^CRITICAL: The cluster has lost quorum.*/m, 'CRITICAL: The pair cannot serve without m3. 1 of 2 …'],
  [/^.*https:\/\/10\.0\.0\.2:2379.*\n/gm, ''],
  [
    /^Recovered .*\n/m,
    '$&It has the writes up to its revision … The writes that it acknowledged alone are only on its disk. …\n',
  ],
  // If m1 led when it was frozen, a further line counts the entries that it could not commit.
  [/^Writes after index.*\n/m, ''],
  [/, m2\b|5b21e8d4a09c7f36, /g, ''],
  [/^Issued member m2.*\n|^.*\/m2\.(crt|key).*\n/gm, ''],
];

function withoutM2({ host, command, output }: Example): Example[] {
  if (host === 'm2' || command.includes('root@10.0.0.2')) return [];
  const example = {
    host,
    command: command.replace(/( --member |,)(m2=)?(https:\/\/)?10\.0\.0\.2(:\d+)?/g, ''),
    output: OUTPUTS.reduce((text, [three, pair]) => text.replace(three, pair), output),
  };
  if (!command.startsWith('cat <<EOF >/etc/default/quorate')) return [example];
  const addWitness = `install -d -o quorate ${WITNESS} && echo ETCD_WITNESS_URL=file://${WITNESS} >>/etc/default/quorate`;
  return [example, { host, command: addWitness, output: '' }];
}

/** The guide to diagnosis shows m2 as down. */
function withM3Down({ host, command, output }: Example): Example {
  const swapped = output
    .replace('m2 is down: https://10.0.0.2:', 'm3 is down: https://10.0.0.13:')
    .replace('on m1, m3', 'on m1');
  return { host: host === 'm2' ? 'm3' : host, command, output: swapped };
}

const PAIR: Site = {
  members: ['m1', 'm3'],
  suspect: 'm3',
  examplesOf: (guide) =>
    examplesOf(guide)
      .map((example) => (guide.endsWith('DIAGNOSE.md') ? withM3Down(example) : example))
      .flatMap(withoutM2),
  async loseQuorum(hosts) {
    await hosts.run(['m1'], signal('STOP'));
    await hosts.run(
      ['admin'],
      'until ETCDCTL_ENDPOINTS=https://10.0.0.3:2379 etcdctl put /app/alone yes; do sleep 0.2; done',
    );
    await hosts.run(['m3'], LOSE_DISK);
    await hosts.run(['m1'], signal('CONT'));
  },
  // The images must be of one moment, so they are taken again if the record has changed meanwhile.
  saveImages: (hosts) =>
    hosts.run(
      ['m3'],
      `until rm -rf /var/lib/earlier{,-witness}; cp -a ${WITNESS} /var/lib/earlier-witness && cp -a /var/lib/quorate /var/lib/earlier &&
        diff -r ${WITNESS} /var/lib/earlier-witness; do :; done`,
    ),
  async revert(hosts) {
    await hosts.run(['m3'], 'systemctl crash');
    await hosts.run(['m1'], 'systemctl stop quorate');
    // Like a disk image, this keeps the directories' inodes. A member does not take the record with a copied directory.
    await hosts.run(
      ['m3'],
      `find /var/lib/quorate -type f -delete && cp -a /var/lib/earlier/. /var/lib/quorate &&
        rm -r ${WITNESS} && cp -a /var/lib/earlier-witness ${WITNESS}`,
    );
  },
  untilSafe: `${UNTIL_PROMOTED}; until etcdctl doctor | grep -E '^The (pair|cluster) can survive'; do sleep 0.5; done`,
};

test('the operations guides have the same result on a pair', { skip, timeout: 600_000 }, async (t) => {
  await followGuides(t, PAIR);
});
