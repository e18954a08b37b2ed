// One test's copy of a release's fixture, and the members of this build that run on it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { initialCluster, TestMember } from '../harness/member.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { type Contents, contentsOf } from './contents.ts';
import { SocketMember, unpack } from './fixtures.ts';

export class Unpacked {
  readonly #release: string;
  readonly #directory = temporaryDirectory();
  readonly #members: TestMember[] = [];

  constructor(t: TestContext, release: string) {
    this.#release = release;
    t.after(() => Promise.all(this.#members.map((member) => member.dispose())).then(this.#directory.dispose));
    unpack(release, this.#directory.path);
  }

  path(name: string): string {
    return join(this.#directory.path, name);
  }

  /** What the release itself reported. */
  expected<Value = Contents>(name: string): Value {
    return JSON.parse(readFileSync(this.path(`${name}.json`), 'utf8'));
  }

  async member(name: string): Promise<TestMember> {
    return this.#adopt(await TestMember.create('m', 'ours', this.path(name)));
  }

  async socketMember(name: string): Promise<SocketMember> {
    return this.#adopt(await SocketMember.at(this.path(name)));
  }

  /** Starts a cluster of one member. @throws Error with the log if the member exits */
  async start(name: string, ...flags: string[]): Promise<TestMember> {
    const member = await this.member(name);
    member.start([...initialCluster([member]), ...flags]);
    await member.healthy();
    return member;
  }

  async assertServes(member: TestMember, name: string): Promise<void> {
    assert.deepEqual(await contentsOf(member, this.#release), this.expected(name));
  }

  #adopt<Member extends TestMember>(member: Member): Member {
    this.#members.push(member);
    return member;
  }
}
