// Declares the facts of packages/raft/PROTOCOL.md as tests.
import { test } from 'node:test';
import { skip, withGo } from './go-node.ts';
import { Probe, type ProbeOptions } from './probe.ts';
import { quorate } from './quorate-node.ts';

type Script = (node: Probe) => Promise<void>;

export function goFact(name: string, script: Script, options?: ProbeOptions): void {
  test(`Go: ${name}`, { skip }, () => withGo((go) => script(new Probe(go, options))));
}

export function quorateFact(name: string, script: Script, options?: ProbeOptions): void {
  test(`Quorate: ${name}`, () => script(new Probe(quorate, options)));
}

/** A fact about all implementations. */
export function fact(name: string, script: Script, options?: ProbeOptions): void {
  goFact(name, script, options);
  quorateFact(name, script, options);
}
