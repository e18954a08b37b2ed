/** Advice for flags that belong to the v2 commands or to an older etcdctl. */
import { etcdctlV2, type V2Command } from '../v2/command-tree.ts';

/**
 * A line of advice for a flag error, or an empty string.
 * @param names the v3 command that refused the flag, without the program's name
 */
export function flagHint(
  message: string,
  names: readonly string[],
  { apiIsSet }: { apiIsSet: boolean },
): string {
  const [, long, short] = /^unknown (?:flag: --(.+)|shorthand flag: '.' in -([^=]+).*)$/.exec(message) ?? [];
  const flag = long ?? short;
  if (flag === undefined) return '';
  if (names[0] === 'migrate' && flag === 'data-dir') {
    return "The offline migration of etcd 3.3 is replaced by 'etcdctl migrate v2-to-v3', which works on a running cluster.\n";
  }
  return !apiIsSet && isV2Flag(flag, names)
    ? `"${flag}" is a flag of the v2 API; set ETCDCTL_API=2 to run this command as v2.\n`
    : '';
}

function isV2Flag(flag: string, names: readonly string[]): boolean {
  let command: V2Command | undefined = etcdctlV2;
  const flags = [...(etcdctlV2.flags ?? [])];
  for (const name of names) {
    command = command?.commands?.find((child) => child.name === name);
    flags.push(...(command?.flags ?? []));
  }
  return command !== undefined && flags.some((one) => one.names.includes(flag));
}
