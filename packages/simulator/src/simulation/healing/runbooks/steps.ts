// A runbook: what an operator who knows etcd does to a cluster, right or wrong. As text, it is steps such as `restore 2 bare`,
// separated by semicolons: a verb, the hosts that it addresses, and a variant.
import { Draw } from '../../draw.ts';

/** Hosts 0 to 3 are the cluster's. The last three are for a second cluster. */
export const HOSTS = 7;
export const NEIGHBOURS: readonly [number, number, number] = [4, 5, 6];
export const OWN_HOSTS: readonly number[] = [0, 1, 2, 3];

const VARIANTS = {
  /** The first step. It also takes the backup and the disk images that later steps use. */
  found: [''],
  backup: [''],
  /** `member remove` if the host is listed, then `member add`, and a start on an empty disk with the printed settings. */
  add: ['voter', 'learner'],
  promote: [''],
  remove: [''],
  /** A new address: after `member update`, with a reboot at the old address in between, or without the command. */
  move: ['update', 'reboot', 'silently'],
  /** With no flags, naming only the host itself, or naming all members. With `-offline`, the others are stopped until it has started. */
  restore: ['bare', 'alone', 'all', 'bare-offline', 'alone-offline', 'all-offline'],
  /** Starts the host with --force-new-cluster. The other hosts are switched off, and return only if a later step starts them. */
  force: ['once', 'left-in'],
  recover: [''],
  /** With `offline`, the others are stopped until it has started. */
  wipe: ['', 'offline'],
  /** Copies the first host's files to the second host. */
  copy: [''],
  revert: [''],
  /** The member starts before its disk is mounted, and again afterwards. */
  'mount-late': [''],
  /** The hosts go down together, and return one by one. */
  reboot: [''],
  /**
   * Makes a second cluster: from the backup, or from a copy of the host's files with --force-new-cluster, with `recover`, or
   * unchanged. A `clone` keeps its source's name, and a `renamed` one does not. With `-early`, its empty hosts start while its first host still has the source's peer URL. With `-added`, one of
   * the empty hosts starts after a `member add`. With `-misdirected`, the `member update` for its first host is sent to both
   * clusters, and later undone in the source's.
   */
  neighbour: [
    'restore',
    'force',
    'recover',
    'clone',
    'renamed',
    'force-early',
    'clone-early',
    'force-added',
    'force-misdirected',
  ],
} as const;

export type Verb = keyof typeof VARIANTS;

export interface Step<V extends string = Verb> {
  readonly verb: V;
  readonly hosts: readonly [number, ...number[]];
  readonly variant: string;
}

/**
 * @param example a valid script. `text` must begin with the same verb, and may not use that verb again.
 * @throws SyntaxError
 */
export function parseSteps<V extends string>(
  text: string,
  variantsOf: Readonly<Record<V, readonly string[]>>,
  example: string,
): Step<V>[] {
  return text.split(';').map((part, at) => {
    const [, verb = '', hosts = '', variant = ''] =
      /^(\S+) ([0-4](?:,[0-4])*) ?(\S*)$/.exec(part.trim()) ?? [];
    const variants = Object.hasOwn(variantsOf, verb) ? variantsOf[verb as V] : [];
    if (!variants.includes(variant) || example.startsWith(`${verb} `) !== (at === 0))
      throw new SyntaxError(`invalid step "${part.trim()}"; steps look like "${example}"`);
    return { verb: verb as V, hosts: hosts.split(',').map(Number) as [number], variant };
  });
}

/** @throws SyntaxError */
export function parseRunbook(text: string): Step[] {
  const steps = parseSteps(text, VARIANTS, 'found 0,1,2; restore 2 bare; reboot 0,1');
  if (steps.some(({ hosts }) => hosts.some((host) => !OWN_HOSTS.includes(host))))
    throw new SyntaxError(`the hosts of a runbook are ${OWN_HOSTS}: ${text}`);
  return steps;
}

const WEIGHTS: Readonly<Record<Verb, number>> = {
  found: 0,
  backup: 1,
  add: 3,
  promote: 1,
  remove: 1,
  move: 2,
  restore: 4,
  force: 2,
  recover: 1,
  wipe: 2,
  copy: 1,
  revert: 2,
  'mount-late': 1,
  reboot: 2,
  neighbour: 3,
};

export function drawRunbook(seed: number): string {
  const draw = new Draw(seed, 'runbook');
  const steps = [draw.pick(['found 0,1,2', 'found 0,1,2', 'found 0; add 1 voter; add 2 voter', 'found 0'])];
  const hosts = new Set(steps[0] === 'found 0' ? [0] : [0, 1, 2]);
  const weights = { ...WEIGHTS, promote: 0 };
  const some = (count: number): number[] => {
    const left = [...hosts];
    return Array.from(
      { length: Math.min(count, left.length) },
      () => left.splice(draw.whole(0, left.length - 1), 1)[0]!,
    );
  };
  let learner = 0;
  for (let left = draw.whole(1, 4); left > 0; left--) {
    const verb = draw.weighted(hosts.size > 1 ? weights : { ...weights, remove: 0, copy: 0 })!;
    const variant = draw.pick<string>(VARIANTS[verb]);
    const isPlural = ['restore', 'wipe', 'revert', 'reboot'].includes(verb);
    let chosen = some(verb === 'copy' ? 2 : isPlural ? draw.pick([1, 1, 1, 2, 4]) : 1);
    if (verb === 'add') chosen = [draw.pick(OWN_HOSTS)];
    if (verb === 'promote') chosen = [learner];
    if (verb === 'add') hosts.add(chosen[0]!);
    if (verb === 'remove') hosts.delete(chosen[0]!);
    if (variant === 'learner') [learner, weights.promote] = [chosen[0]!, 10];
    if (verb === 'promote' || verb === 'neighbour') weights[verb] = 0;
    steps.push(`${verb} ${chosen} ${variant}`.trim());
  }
  // Most damage shows only at the next reboot.
  for (let left = draw.whole(1, 2); left > 0; left--) steps.push(`reboot ${some(draw.whole(2, 4))}`);
  return steps.join('; ');
}
