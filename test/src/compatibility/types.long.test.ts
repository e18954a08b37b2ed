import assert from 'node:assert/strict';
import { cpSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LAST_RELEASE, needs, projectRoot, released, releasesSince } from '../harness/tools.ts';
import { compile, createApplication } from './application.ts';
import { declarationsOf } from './known-types.ts';
import { checkTypes } from './type-program.ts';

for (const release of releasesSince('0.5')) {
  test(
    `a program that reads, constructs and extends every type of ${release} compiles`,
    needs(released(release)),
    async (t) => {
      const { uses, broken } = await checkTypes(t, released(release), projectRoot);
      t.diagnostic(`${uses.length} uses`);
      assert.equal(
        broken.size,
        0,
        [...broken].map(([use, error]) => `A program that ${use}: ${error}`).join('\n'),
      );
    },
  );
}

test('this build can be the baseline of the next release', needs(released(LAST_RELEASE)), async (t) => {
  assert.deepEqual([...(await checkTypes(t, projectRoot, projectRoot)).broken.values()], []);
});

test(
  'control: the options that 0.5 widened break their readers from 0.4',
  needs(released('0.4'), released('0.5')),
  async (t) => {
    const { broken } = await checkTypes(t, released('0.4'), released('0.5'));
    t.diagnostic([...broken.keys()].join('; '));
    assert.deepEqual(
      [...broken.keys()].filter((use) => use.includes(' client.')),
      ['reads client.ClientOptions', 'reads client.V2ClientOptions'],
    );
  },
);

/** The generated program only reads the instances of a class, so it accepts a method that returns more than it did. */
const MOCKS = `
import { EtcdClient, type Keyspace, type StandingClaim } from 'quorate/client';
declare const standing: StandingClaim<unknown>;
const mock: Pick<Keyspace<number>, 'keepRegistered'> = { keepRegistered: (_key, value) => (value.toFixed(), standing) };
const result: ReturnType<EtcdClient['keepRegistered']> = standing;
class Fake extends EtcdClient {
  override keepRegistered() { return standing; }
}
declare const etcd: EtcdClient, either: EtcdClient | Keyspace<string>;
const tasks = [etcd.keepRegistered('a', 'b')];
tasks.push(etcd.lead('a', 'b', () => {}));
either.keepRegistered('a', 'b');
// @ts-expect-error
mock.keepRegistered = () => 1;
`;

test(
  'mocks and callers of keepRegistered that were written for 0.8 compile',
  needs(released('0.8')),
  async (t) => {
    for (const build of [released('0.8'), projectRoot]) {
      const application = createApplication(t, build);
      writeFileSync(join(application, 'mocks.ts'), MOCKS);
      assert.deepEqual(await compile(application, ['--noEmit', 'mocks.ts']), [], build);
    }
  },
);

const SHAPES = `
import type { LogFields, Member } from 'quorate/server';
declare const member: Member;
export const fields: (LogFields | undefined)[] = [member.fitness.sickness, member.goComparisons];
declare const Auth: new () => Member['auth'];
class OwnAuth extends Auth { override get authenticator() { return member.auth.authenticator; } }
declare const State: new () => ReturnType<Member['receiver']['appliedState']>;
class OwnState extends State { override get index() { return 1; } }
`;

test(
  'a program for 0.9 logs shapes as records, and overrides their properties',
  needs(released('0.9')),
  async (t) => {
    for (const build of [released('0.9'), projectRoot]) {
      const application = createApplication(t, build);
      writeFileSync(join(application, 'shapes.ts'), SHAPES);
      assert.deepEqual(await compile(application, ['--noEmit', 'shapes.ts']), [], build);
    }
  },
);

test(`every declaration file of ${LAST_RELEASE} is still built`, needs(released(LAST_RELEASE)), () => {
  const current = declarationsOf(projectRoot);
  assert.deepEqual(
    [...declarationsOf(released(LAST_RELEASE)).keys()].filter((path) => !current.has(path)),
    [],
  );
});

const LIBRARY = readFileSync(join(projectRoot, 'test/src/compatibility/library.ts.txt'), 'utf8');
/** Their declarations need paths inside the package, which a project may use if it ignores `exports`. */
const INFERRED = `
declare const member: server.Member, options: server.MemberOptions, key: Uint8Array;
export const inferred = [member.fitness.sickness, member.kv.openScan(key, key, 0, 0, false), { ...options }] as const;
declare const checks: Parameters<typeof server.startChecks>, healing: Parameters<typeof server.healSupport.standingOf>;
export const services = [checks[0], healing[0]] as const;
`;

test('a library for 0.8 overrides methods, and emits its declarations', needs(released('0.8')), async (t) => {
  for (const build of [released('0.8'), projectRoot]) {
    const application = createApplication(t, build);
    // Through a link, the compiler could name any type by a relative path.
    const installed = join(application, 'node_modules', 'quorate');
    unlinkSync(installed);
    for (const path of ['package.json', 'dist/types'])
      cpSync(join(build, path), join(installed, path), { recursive: true });
    const emit = (source: string, ...flags: string[]): Promise<string[]> => {
      writeFileSync(join(application, 'library.ts'), source);
      return compile(application, ['--declaration', '--skipLibCheck', ...flags, 'library.ts']);
    };
    assert.deepEqual(await emit(LIBRARY), []);
    assert.deepEqual(
      await emit(LIBRARY + INFERRED, '--module', 'preserve', '--resolvePackageJsonExports', 'false'),
      [],
    );
  }
});

/** A use, and an edit of the client's declarations that breaks it. */
const BREAKS: Record<string, [file: string, from: string, to: string]> = {
  'constructs client.V2Member': ['v2/members', 'readonly id: string;', '$& readonly added: string;'],
  'reads client.Entry': ['keyspace/scope', 'readonly lease: bigint', '$& | undefined'],
  'reads client.Kv': ['connection/kv', 'get(key: Bytes', 'get(key: string'],
  'reads client.ErrorReason': ['connection/request-error', "| 'other'", "$& | 'added'"],
  'reads RecipeSession in client.Session': ['recipes/session', ' close(', ' renamed('],
  'reads the constructor of client.Mutex': ['recipes/mutex', 'name: Bytes', 'name: string'],
  'names the fields of client.ScheduleOptions': ['recipes/schedule', 'timeZone?', 'renamed?'],
  'names the fields of client.V2Keys': ['v2/keys', 'sorted?', 'renamed?'],
  'names the fields of client.Leases': ['connection/lease', 'list(settings?: CallSettings)', 'list()'],
  'overrides the methods of client.Election': ['recipes/election', ' resign():', ' resign: () =>'],
  'imports client.Election': ['index', '{ Election,', '{ type Election,'],
};

test('control: each kind of incompatible declaration is noticed', needs(released('0.5')), async (t) => {
  const candidate = createApplication(t, released('0.5'));
  for (const path of ['package.json', 'dist/types'])
    cpSync(released('0.5', path), join(candidate, path), { recursive: true });
  for (const [file, from, to] of Object.values(BREAKS)) {
    const path = join(candidate, 'dist/types/client', `${file}.d.ts`);
    writeFileSync(path, readFileSync(path, 'utf8').replace(from, to));
  }
  const { broken } = await checkTypes(t, released('0.5'), candidate);
  assert.deepEqual(
    Object.keys(BREAKS).filter((use) => !broken.has(use)),
    [],
  );
});
