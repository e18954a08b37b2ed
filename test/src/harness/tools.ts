// Finds outside programs and earlier releases. `.ci/run` builds them into QUORATE_TOOLS, or installs Debian's packages.
import { existsSync } from 'node:fs';
import { basename, delimiter, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export const projectRoot = fileURLToPath(new URL('../../..', import.meta.url));

/** The path of one of this build's commands. */
export function command(name: 'etcd' | 'etcdctl' | 'etcdutl'): string {
  return join(projectRoot, 'bin', name);
}

const TOOLS = resolve(projectRoot, process.env['QUORATE_TOOLS'] || '.cache/tools');

/** A path in the tools folder, which need not exist. */
export const tool = (...path: string[]): string => join(TOOLS, ...path);

/** Debian's etcd 3.4, which has the v2 API. */
export const GO_ETCD = '/usr/bin/etcd';
export const GO_ETCDCTL = '/usr/bin/etcdctl';
export const hasGoEtcd = existsSync(GO_ETCD);
/** The release that test/peers/go pins, which has no v2 API. */
export const NEWER_GO_ETCD = tool('etcd-newest');
export const NEWER_GO_ETCDCTL = tool('etcdctl');
/** What the step `go_releases` builds. */
export const GO_RELEASES = ['3.5.5', '3.5.37', '3.6.0', '3.6.18'];
export const goRelease = (version: string): string => tool('go-releases', version, 'etcd');

/** The step `previous_release` builds it. What earlier releases stored is in test/testdata/releases. */
export const LAST_RELEASE = '0.10';

/** A path in the built checkout of the last release, such as `released('bin/etcd')`. */
export const released = (...path: string[]): string => tool(`quorate-${LAST_RELEASE}`, ...path);

/** The path of an installed program or file. A bare name is looked up on the PATH. */
export function find(program: string): string | undefined {
  const folders = program === basename(program) ? (process.env['PATH'] ?? '').split(delimiter) : [''];
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path));
}

/** A reason to skip a test, which names the first program that is not installed; or false. */
export function missing(...programs: string[]): string | false {
  const program = programs.find((one) => find(one) === undefined);
  if (program === undefined) return false;
  if (!program.startsWith(TOOLS)) return `needs ${program}`;
  return `needs ${relative(TOOLS, program).split(sep)[0]} in ${TOOLS}`;
}

/** The options of a test that runs these programs. */
export const needs = (...programs: string[]): { skip: string | false } => ({ skip: missing(...programs) });
