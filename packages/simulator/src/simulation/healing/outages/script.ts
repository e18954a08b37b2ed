// An outage: a cluster, and a few events that befall it. It is written like a runbook, as in
// `cluster 0,1,2 tls; cut 1,2 idle; recover 0`.
import { Draw } from '../../draw.ts';
import { parseSteps, type Step } from '../runbooks/steps.ts';
import type { Setup } from './site.ts';

const PLAIN_SETUPS = ['', 'tls', 'wal-dir', 'tls+wal-dir'];
const PAIR_SETUPS = ['witness', 'tls+witness', 'wal-dir+witness', 'tls+wal-dir+witness'];
const CUTS = ['idle', 'busy'] as const;

const VARIANTS = {
  /** The first step, which also takes the backup. Its hosts are numbered from 0. */
  cluster: [...PLAIN_SETUPS, ...PAIR_SETUPS],
  /**
   * The volumes disappear under the running members: for less or more time than a member waits for its files, until the member
   * restarts, or for good.
   */
  absent: ['briefly', 'long', 'until-restart', 'for-good'],
  wipe: [''],
  /** The volume that the host has lost last is mounted again. */
  return: [''],
  /** `member remove` and `member add`, after which the member starts on the volume that it had. */
  readd: [''],
  /**
   * These hosts are partitioned from the others and from the operator until the faults stop, while a lease expires. With `busy`,
   * clients keep writing to them. With `crash`, there is no lease: they lose power as they acknowledge one write, and stay down until
   * the faults stop.
   */
  cut: [...CUTS, 'crash'],
  /** The operator stops the survivors within reach, recovers this one, and starts them. */
  recover: [''],
  /**
   * A key is deleted by mistake, and the operator restores the backup. Both variants omit --wal-dir from that command. The first
   * also leaves the old WAL in place.
   */
  restore: ['', 'without-wal-dir', 'onto-empty-wal-dir'],
  /** These hosts cannot reach the witness, until the faults stop or for good. */
  unreachable: ['', 'for-good'],
} as const;

export type Event = Exclude<keyof typeof VARIANTS, 'cluster'>;

export const isOutage = (text: string): boolean => text.startsWith('cluster ');

/** @throws SyntaxError */
export function parseOutage(text: string): { setup: Setup; events: Step<Event>[] } {
  const [first, ...events] = parseSteps(text, VARIANTS, 'cluster 0,1,2 tls; cut 1,2 idle; recover 0');
  const { hosts, variant } = first!;
  const size = hosts.length;
  if ([first!, ...events].some((step) => step.hosts.some((host) => host >= size)))
    throw new SyntaxError(`the hosts of this cluster are 0 to ${size - 1}: ${text}`);
  return {
    setup: {
      size,
      hasWalDir: variant.includes('wal-dir'),
      hasPeerTls: variant.includes('tls'),
      hasWitness: variant.includes('witness'),
    },
    events: events as Step<Event>[],
  };
}

/** The same outage for a cluster without a witness. */
export function withoutWitness(text: string): string {
  return text.replace(/[ +]witness|; *unreachable [^;]*/g, '');
}

export function drawOutage(seed: number): string {
  const draw = new Draw(seed, 'outage');
  return drawEvents(draw, draw.pick([1, 2, 2, 3, 3, 3, 3, 4, 5]), draw.pick(PLAIN_SETUPS));
}

/** An outage of two members with a witness. */
export function drawPairOutage(seed: number): string {
  const draw = new Draw(seed, 'pair outage');
  return drawEvents(draw, 2, draw.pick(PAIR_SETUPS));
}

function drawEvents(draw: Draw, size: number, setup: string): string {
  const hosts = Array.from({ length: size }, (_, host) => host);
  const hasWitness = setup.includes('witness');
  const steps = [`cluster ${hosts} ${setup}`];
  const some = (from: readonly number[], most = from.length): number[] => {
    const left = [...from];
    const take = (): number => left.splice(draw.whole(0, left.length - 1), 1)[0]!;
    return Array.from({ length: draw.whole(1, most) }, take).sort();
  };
  let [cut, emptied]: [number[], number[]] = [[], []];
  for (let left = draw.pick([1, 2, 2, 3, 3]) + Number(hasWitness); left > 0; left--) {
    const reachable = hosts.filter((host) => !cut.includes(host));
    const survivors = reachable.filter((host) => !emptied.includes(host));
    const isWhole = hosts.length > 1 && cut.length === 0;
    const seemsLost = 2 * survivors.length <= hosts.length;
    const event = draw.weighted<Event>({
      absent: 6,
      wipe: 2,
      return: emptied.length > 0 ? 4 : 0,
      readd: isWhole ? 1 : 0,
      cut: isWhole ? 4 : 0,
      recover: survivors.length === 0 ? 0 : seemsLost ? (hasWitness ? 4 : 20) : 1,
      restore: 2,
      unreachable: hasWitness ? 3 : 0,
    })!;
    const variants = event === 'cut' ? CUTS : VARIANTS[event];
    let variant: string = event === 'restore' && !setup.includes('wal-dir') ? '' : draw.pick(variants);
    const chosen = {
      absent: () => some(hosts),
      wipe: () => some(hosts),
      return: () => some(emptied),
      readd: () => some(hosts, 1),
      cut: () => some(hosts, hosts.length - 1),
      recover: () => some(survivors, 1),
      restore: () => reachable,
      unreachable: () => some(hosts),
    }[event]();
    if (event === 'cut') cut = chosen;
    // Only if they are exactly a quorum is each of them known to hold the write.
    if (variant === 'busy' && chosen.length === (size >> 1) + 1 && left % 2 === 0) variant = 'crash';
    if (event === 'wipe' || (event === 'absent' && variant === 'for-good'))
      emptied = [...new Set([...emptied, ...chosen])];
    if (event === 'return') emptied = emptied.filter((host) => !chosen.includes(host));
    steps.push(`${event} ${chosen} ${variant}`);
  }
  return steps.map((step) => step.trim()).join('; ');
}
