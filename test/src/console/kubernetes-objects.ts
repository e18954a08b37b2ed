// Objects as kube-apiserver stored and served them. test/testdata/README.md says how they are recorded.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import type { Bytes } from '@quorate/admin';
import { decodeKubernetes } from '@quorate/admin/kubernetes';
import { parse } from 'yaml';
import { projectRoot } from '../harness/process.ts';

export const RECORDING = join(projectRoot, 'test/testdata/kubernetes-objects.json.br');

export interface StoredObject {
  readonly kind: string;
  readonly key: string;
  readonly value: Bytes;
  readonly revision: number;
  /** The API server's response. */
  readonly json: string;
  /** The output of `kubectl get -o yaml`, without its final line feed. */
  readonly yaml: string;
}

export function writeRecording(objects: readonly StoredObject[]): void {
  writeFileSync(RECORDING, brotliCompressSync(JSON.stringify(objects)));
}

export function readRecording(): StoredObject[] {
  return JSON.parse(brotliDecompressSync(readFileSync(RECORDING)).toString());
}

export const recorded = (kind: string): StoredObject =>
  readRecording().find((object) => object.kind === kind)!;

export function assertDecodes({ value, revision, json, yaml }: StoredObject): void {
  assert.equal(decodeKubernetes(value, { revision })?.text, yaml);
  const whole = decodeKubernetes(value, { revision, managedFields: 'show' })!.text;
  assert.deepEqual(parse(whole, { intAsBigInt: true }), parse(json, { intAsBigInt: true }));
}
