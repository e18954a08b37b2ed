// Writes src/kubernetes/table.ts from Kubernetes' Go modules if this script has changed, or with --check compares it. It needs Go.
// Numbers and types come from the .proto files. The JSON names, and the rules for empty fields, are only in the tags of the Go structs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** Newest first. The older releases add the kinds and fields that have since been removed. */
const RELEASES = ['v0.38.0', 'v0.37.4', 'v0.34.3', 'v0.24.17'];
const MODULES = ['k8s.io/api', 'k8s.io/apimachinery', 'k8s.io/kube-aggregator'];
const SCALARS = { string: 'string', bytes: 'bytes', bool: 'bool', int32: 'int', int64: 'int' };
/** Messages that are not objects in JSON. */
const CUSTOM = {
  'meta/v1.Time': 'time',
  'meta/v1.MicroTime': 'microtime',
  'meta/v1.FieldsV1': 'json',
  'runtime.RawExtension': 'json',
  'resource.Quantity': 'quantity',
  'util/intstr.IntOrString': 'intstr',
};

const output = new URL('../src/kubernetes/table.ts', import.meta.url);
// The releases are pinned, so the table depends on nothing but this script.
const source = readFileSync(new URL(import.meta.url), 'utf8').replaceAll('\r\n', '\n');
const stamp = `// The script's SHA-256 starts with ${createHash('sha256').update(source).digest('hex').slice(0, 16)}.`;
if (!process.argv.includes('--check') && readFileSync(output, 'utf8').includes(stamp)) process.exit(0);

/** By name, such as `apps/v1.Deployment`: the fields by number. */
const messages = new Map();
/** By the same names: the source of the Go struct. */
const structs = new Map();
/** The package of each apiVersion. */
const packages = new Map();

const readCode = (path) => readFileSync(path, 'utf8').replace(/^\s*\/\/.*$/gm, '');
const shortPackage = (name) => name.replace(/^\.?k8s\.io\.\w+\.(pkg\.(apis?\.)?)?/, '').replaceAll('.', '/');

function qualify(type, home) {
  const dot = type.lastIndexOf('.');
  return (
    SCALARS[type] ?? (dot === -1 ? `${home}.${type}` : shortPackage(type.slice(0, dot)) + type.slice(dot))
  );
}

function readField([, label, type, number], struct, home) {
  const line = struct.split('\n').find((text) => new RegExp(`protobuf:"\\w+,${number}[,"]`).test(text));
  const [name, ...options] = /json:"(.*?)"/.exec(line)?.[1].split(',') ?? [];
  const shape = { optional: '', repeated: '[]' }[label] ?? '{}';
  const isPointer = /^[^`]*\s\*/.test(line);
  let rule = '';
  if (options.includes('omitzero') && !isPointer) rule = '?';
  else if (!options.includes('omitempty')) rule = isPointer || shape || type === 'bytes' ? '!' : '';
  else if (!isPointer && !shape && type in SCALARS) rule = '?';
  return { number: Number(number), name, rule, shape, type: qualify(type, home) };
}

function readPackage(directory) {
  const proto = readCode(join(directory, 'generated.proto'));
  const home = shortPackage(/^package (.*);/m.exec(proto)[1]);
  const go = readdirSync(directory)
    .filter((file) => file.endsWith('.go') && !/generated|_test/.test(file))
    .map((file) => readCode(join(directory, file)))
    .join('\n');
  const group = /\bGroupName += "(.*)"/.exec(go)?.[1];
  if (group !== undefined) packages.set([group, home.split('/').at(-1)].filter(Boolean).join('/'), home);
  for (const [, message, body] of proto.matchAll(/^message (\w+) \{(.*?)^\}/gms)) {
    const name = `${home}.${message}`;
    if (go.includes(`\ntype ${message} []string`)) CUSTOM[name] = 'strings';
    // An early version may define its type as that of v1.
    const borrowed =
      go.includes(`\ntype ${message} v1.${message}`) && structs.get(name.replace(/v\w+\./, 'v1.'));
    const struct = borrowed || new RegExp(`^type ${message} struct \\{(.*?)^\\}`, 'ms').exec(go)?.[1] || '';
    structs.set(name, struct);
    const newer = messages.get(name);
    const fields = newer ?? new Map();
    for (const match of body.matchAll(/(optional|repeated|map<string,) ([\w.]+)>? \w+ = (\d+)/g)) {
      const field = readField(match, struct, home);
      // A removed field must not appear as null in the objects of later releases.
      if (newer && field.rule === '!') field.rule = '';
      if (!fields.has(field.number)) fields.set(field.number, field);
    }
    messages.set(name, fields);
  }
}

/** Returns the module's directory. Without it the committed table stays, which fails only a check. */
function download(module) {
  const { error, status, stdout, stderr } = spawnSync('go', ['mod', 'download', '-json', module], {
    cwd: tmpdir(),
    encoding: 'utf8',
  });
  const result = JSON.parse(stdout || '{}');
  if (status === 0) return result.Dir;
  // Go names no directory for a module that only a newer Go can compile, although it has unpacked it.
  if (/ requires go >= /.test(result.Error)) return join(result.Zip.split(/.cache.download.k8s/)[0], module);
  const [reason] = (error ? 'it needs go on the PATH' : (result.Error ?? stderr)).split('\n');
  console.error(`skipped the Kubernetes table: ${reason}`);
  process.exit(process.argv.includes('--check') ? 1 : 0);
}

for (const module of RELEASES.flatMap((release) => MODULES.map((name) => `${name}@${release}`))) {
  const directory = download(module);
  for (const file of readdirSync(directory, { recursive: true }).sort())
    if (file.endsWith('generated.proto') && !file.includes('testapigroup'))
      readPackage(join(directory, dirname(file)));
}

const used = new Set(
  [...messages.keys()].filter((name) => messages.get(name).get(1)?.type === 'meta/v1.ObjectMeta'),
);
const rows = [];
for (const message of used) {
  const fields = [...messages.get(message).values()].map(({ number, name, rule, shape, type }) => {
    assert.notEqual(name, undefined, `field ${number} of ${message} has no JSON name`);
    if (type.includes('.') && !CUSTOM[type]) used.add(type);
    return `${number}:${name}${rule}:${shape}${CUSTOM[type] ?? type.replace(`${message.split('.')[0]}.`, '.')}`;
  });
  rows.push([message, fields.join(' ')]);
}

const mapOf = (entries) =>
  `ReadonlyMap<string, string> = new Map([\n${entries
    .map(([key, value]) => `  ['${key}', '${value}'],\n`)
    .sort()
    .join('')}]);`;
const table = `// Generated by packages/admin/scripts/kubernetes-table.mjs. Do not edit. schema.ts describes the notation.
${stamp}
// Derived from ${MODULES.join(', ')} (${RELEASES.join(', ')}).
// Copyright The Kubernetes Authors, licensed under the Apache License, Version 2.0.

export const PACKAGES: ${mapOf([...packages])}

export const MESSAGES: ${mapOf(rows)}
`;
if (process.argv.includes('--check'))
  assert.ok(readFileSync(output, 'utf8') === table, 'table.ts is out of date');
else writeFileSync(output, table);
