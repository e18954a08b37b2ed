// CPU time that a member spends on one request from a caller without credentials, for bodies that are expensive to
// parse. After `npm run build`, on Linux: node bench/anonymous-cost.mjs
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { connectGrpc } from '@quorate/wire';
import { TestCluster } from '../test/dist/harness/cluster.js';

const JSON_BYTES = 6_000_000;
const GRPC_BYTES = 2_000_000;
const ROUNDS = 3;

const fill = (unit, bytes = JSON_BYTES) => unit.repeat(Math.floor(bytes / unit.length));
const JSON_BODIES = {
  plain: (field) => `{"${field}":"${fill('AAAA')}"}`,
  'quoted digits': () => `{"limit":"${fill('9')}"}`,
  'bare digits': () => `{"limit":${fill('9')}}`,
  escapes: (field) => `{"${field}":"${fill('\\u0041')}"}`,
  'line breaks': (field) => `{"${field}":"${fill('A\\n')}"}`,
  'non-ASCII': (field) => `{"${field}":"${fill('é', JSON_BYTES / 2)}"}`,
  nesting: () => `{"x":[${fill(`${'{"":'.repeat(90)}0${'}'.repeat(90)},`)}0]}`,
  'empty objects': () => `{"success":[${fill('{},')}{}]}`,
  'many requests': () => fill('{}'),
};
/** Paths, and their first field of bytes or text. */
const JSON_PATHS = { 'kv/range': 'key', 'kv/txn': 'x', 'auth/authenticate': 'name', watch: 'x' };

const repeated = (...bytes) => Buffer.alloc(GRPC_BYTES, Buffer.from(bytes));
const GRPC_BODIES = {
  plain: Buffer.concat([Buffer.from([0x7a, 0x80, 0x89, 0x7a]), Buffer.alloc(GRPC_BYTES)]),
  'empty fields': repeated(0x0a, 0),
  'unknown fields': repeated(0x78, 0),
};
const GRPC_PATHS = ['KV/Txn', 'Cluster/MemberAdd', 'Auth/Authenticate', 'Watch/Watch'];

const cluster = await TestCluster.start({ kinds: ['ours'] });
const [member] = cluster.members;
const channel = connectGrpc({ host: '127.0.0.1', port: member.clientPort });

/** The CPU time of the main thread, which also sends the heartbeats. */
function cpuMs() {
  const [thread] = readdirSync(`/proc/${member.pid}/task`).sort((a, b) => a - b);
  return Number(readFileSync(`/proc/${member.pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0]) / 1e6;
}

async function measure(name, send) {
  const before = cpuMs();
  for (let round = 0; round < ROUNDS; round++) await send();
  console.log(`${((cpuMs() - before) / ROUNDS).toFixed(0).padStart(6)} ms  ${name}`);
}

function post(path, header, body) {
  return new Promise((resolve) => {
    const socket = connect(member.clientPort, '127.0.0.1');
    socket
      .on('error', () => {})
      .on('close', resolve)
      .resume();
    socket.end(`POST /${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n${header}\r\n\r\n${body}`);
  });
}

function stream(path, body) {
  return new Promise((resolve) => {
    const call = channel.stream(`/etcdserverpb.${path}`, { timeoutMs: 1000 });
    call.onEnd = resolve;
    call.send(body);
    call.halfClose();
  });
}

try {
  await member.call('auth/user/add', { name: 'root', password: 'root' });
  await member.call('auth/role/add', { name: 'root' });
  await member.call('auth/user/grant', { user: 'root', role: 'root' });
  await member.call('auth/enable', {});
  for (const [path, field] of Object.entries(JSON_PATHS)) {
    for (const [name, bodyOf] of Object.entries(JSON_BODIES)) {
      const body = bodyOf(field);
      const header = `Content-Length: ${Buffer.byteLength(body)}`;
      await measure(`JSON ${path}: ${name}`, () => post(`v3/${path}`, header, body));
    }
    const chunks = `${fill('1\r\n \r\n')}0\r\n\r\n`;
    await measure(`JSON ${path}: one-byte chunks`, () =>
      post(`v3/${path}`, 'Transfer-Encoding: chunked', chunks),
    );
  }
  for (const [name, unit] of Object.entries({ plain: 'a', escapes: '%41', fields: '&a=' })) {
    const body = `value=${fill(unit)}`;
    const header = `Content-Type: application/x-www-form-urlencoded\r\nContent-Length: ${body.length}`;
    await measure(`v2 form: ${name}`, () => post('v2/keys/k?ttl=x', header, body));
  }
  for (const path of GRPC_PATHS) {
    for (const [name, body] of Object.entries(GRPC_BODIES))
      await measure(`gRPC ${path}: ${name}`, () => stream(path, body));
  }
} finally {
  channel.close({ force: true });
  await cluster.dispose();
}
