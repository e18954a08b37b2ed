// Runs the programs of one release, and collects what they write.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runCommand } from '../../conformance/run-command.ts';
import { initialCluster, TestMember } from '../../harness/member.ts';
import { isSince, SocketMember } from '../fixtures.ts';

export class Recorder {
  readonly #members: TestMember[] = [];
  readonly release: string;
  readonly checkout: string;
  /** Where the members run. */
  readonly work: string;
  /** What becomes the fixture. */
  readonly output: string;

  constructor(release: string, checkout: string, directory: string) {
    this.release = release;
    this.checkout = checkout;
    this.work = join(directory, 'work');
    this.output = join(directory, 'output');
    for (const path of [this.work, this.output]) mkdirSync(path);
  }

  isSince(first: string): boolean {
    return isSince(this.release, first);
  }

  async member(folder: string): Promise<TestMember> {
    return this.#adopt(await TestMember.create('m', 'ours', join(this.work, folder)));
  }

  async socketMember(folder: string): Promise<SocketMember> {
    return this.#adopt(await SocketMember.at(join(this.work, folder)));
  }

  /** Starts a cluster of one member. */
  async start(member: TestMember, ...flags: string[]): Promise<void> {
    member.start([...initialCluster([member]), '--bcrypt-cost=4', ...flags], { cwd: this.work });
    await member.healthy();
  }

  async run(command: 'etcdctl' | 'etcdutl', ...args: string[]): Promise<void> {
    const program = join(this.checkout, 'bin', command);
    const { code, stderr } = await runCommand(process.execPath, [program, ...args], { cwd: this.work });
    assert.equal(code, 0, stderr);
  }

  load(path: string) {
    return import(pathToFileURL(join(this.checkout, path)).href);
  }

  /** Copies a file or folder, as it is now, into the fixture. */
  keep(path: string, name: string): void {
    execFileSync('cp', ['-a', '--sparse=always', path, join(this.output, name)], { cwd: this.work });
  }

  expect(name: string, value: unknown): void {
    writeFileSync(join(this.output, `${name}.json`), JSON.stringify(value));
  }

  async endMembers(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.end('SIGKILL')));
  }

  #adopt<Member extends TestMember>(member: Member): Member {
    member.program = [process.execPath, join(this.checkout, 'bin/etcd')];
    this.#members.push(member);
    return member;
  }
}
