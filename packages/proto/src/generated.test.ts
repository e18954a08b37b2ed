import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { transform } from 'esbuild';
import { EMPTY_BYTES, type MessageType, services } from './index.ts';

const genDir = new URL('../src/gen/', import.meta.url);

test('the committed codecs are what the generator writes from proto/', async () => {
  const script = new URL('../scripts/generate.mjs', import.meta.url).href;
  const { generate } = (await import(script)) as { generate: () => Map<string, string> };
  const expected = generate();
  assert.deepEqual(readdirSync(genDir).sort(), [...expected.keys()].sort());
  for (const [name, text] of expected) {
    assert.ok(readFileSync(new URL(name, genDir), 'utf8') === text, `${name} is stale: run npm run generate`);
  }
});

test('a message may lack its added fields, which then have their default values', async () => {
  const script = (name: string) => import(new URL(`../scripts/${name}.mjs`, import.meta.url).href);
  const [{ parseProto }, { buildModel }, { emitFile }] = await Promise.all([
    script('parse-proto'),
    script('model'),
    script('emit'),
  ]);
  const proto = `syntax = "proto3"; package example;
    message Grown {
      int64 old = 1;
      uint64 id = 2 [(quorate.added) = true, (quorate.bigint) = true];
      string name = 3 [(quorate.added) = true];
      bytes key = 4 [(quorate.added) = true];
      bool flag = 5 [(quorate.added) = true];
      repeated int64 list = 6 [(quorate.added) = true];
      Grown next = 7 [(quorate.added) = true];
    }`;
  const source: string = emitFile(buildModel([parseProto(proto, 'grown.proto')]).files[0]);
  assert.match(source, /interface Grown \{\n {2}old: number;\n( {2}\w+\?: .*\n){6}\}/);

  const linked = source.replace(/'\.\.\/(.*)\.ts'/g, (_, path) =>
    JSON.stringify(new URL(`${path}.js`, import.meta.url)),
  );
  const { code } = await transform(linked, { loader: 'ts' });
  const { Grown } = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as {
    Grown: MessageType<object>;
  };
  const bytes = Grown.encode({ old: 1 });
  assert.equal(bytes.toString('hex'), '0801');
  const defaults = { old: 1, id: 0n, name: '', key: EMPTY_BYTES, flag: false, list: [], next: undefined };
  assert.deepEqual(Grown.decode(bytes), defaults);
  const full = { old: 1, id: 2n, name: 'a', key: Buffer.from('b'), flag: true, list: [3, 4], next: defaults };
  assert.deepEqual(Grown.decode(Grown.encode(full)), full);
  assert.throws(() => Grown.encode({ old: 1, id: 2 }), /Grown\.id/);
});

test('every method has a path of its own and a request and response type', () => {
  const paths = new Set<string>();
  const gateway = new Set<string>();
  for (const [service, methods] of Object.entries(services)) {
    for (const [name, method] of Object.entries(methods)) {
      assert.match(method.path, new RegExp(`^/[\\w.]+\\.${service}/${name}$`));
      assert.ok(method.request.typeName.length > 0 && method.response.typeName.length > 0);
      assert.ok(!paths.has(method.path));
      paths.add(method.path);
      for (const path of method.http) {
        assert.ok(!gateway.has(path), path);
        gateway.add(path);
      }
    }
  }
  assert.equal(paths.size, 6 + 1 + 5 + 5 + 8 + 17 + 2 + 5 + 2 + 2);
  assert.equal(services.Watch.Watch.clientStreaming && services.Watch.Watch.serverStreaming, true);
  assert.equal(services.Maintenance.Snapshot.clientStreaming, false);
  assert.equal(services.Maintenance.Snapshot.serverStreaming, true);
});
