import assert from 'node:assert/strict';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Clock, errors, systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { silentLogger } from '../../contracts/logger.ts';
import { JwtTokens } from './jwt-tokens.ts';
import { JWT_KEY_RELOAD_MS, MAX_SIMPLE_TOKENS } from './limits.ts';
import { SimpleTokens } from './simple-tokens.ts';

const TTL_MS = 60_000;
const ANN = { username: 'ann', authRevision: 7 };
const directory = testDirectory({ after });
let nowMs = 1_000_000;
const clock: Clock = { ...systemClock, nowMs: () => nowMs, wallMs: () => nowMs };

function file(name: string, key: KeyObject | string): string {
  const path = join(directory, name);
  writeFileSync(
    path,
    typeof key === 'string'
      ? key
      : key.export({ format: 'pem', type: key.type === 'public' ? 'spki' : 'pkcs8' }),
  );
  return path;
}

function jwt(signMethod: string, privateKeyFile?: string, publicKeyFile?: string): JwtTokens {
  return new JwtTokens({ signMethod, privateKeyFile, publicKeyFile, ttlMs: TTL_MS }, clock, silentLogger);
}

test('a simple token lives as long as it is used, and the table is bounded', () => {
  const tokens = new SimpleTokens(clock, TTL_MS);
  tokens.add('a', 'ann', 1);
  for (let round = 0; round < 3; round++) {
    nowMs += TTL_MS - 1;
    assert.equal(tokens.use('a')?.username, 'ann');
  }
  nowMs += TTL_MS;
  assert.equal(tokens.use('a'), undefined);
  for (let index = 0; index <= MAX_SIMPLE_TOKENS; index++) tokens.add(`t${index}`, 'ann', 1);
  assert.deepEqual([tokens.use('t0'), tokens.use(`t${MAX_SIMPLE_TOKENS}`)?.username], [undefined, 'ann']);
});

test('only the exact text of a simple token is accepted, also after it was inherited', () => {
  const [before, tokens] = [new SimpleTokens(clock, TTL_MS), new SimpleTokens(clock, TTL_MS)];
  const token = `abcdefghijklmnop.${Number.MAX_SAFE_INTEGER}`;
  before.add('other', 'bob', 1);
  before.add(token, 'ann', 7);
  tokens.inherit(before);
  assert.deepEqual(tokens.use(token), ANN);
  for (const text of ['', `${token}\0`, token.repeat(2), token.slice(0, -1), token.replace('a', '\u0161')])
    assert.equal(tokens.use(text), undefined);
});

test('a JWT of each family is accepted until it expires', async () => {
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
  for (const [method, key] of Object.entries({
    RS256: rsa,
    PS512: rsa,
    ES384: generateKeyPairSync('ec', { namedCurve: 'secp384r1' }).privateKey,
    EdDSA: generateKeyPairSync('ed25519').privateKey,
    HS256: 'a shared secret',
  })) {
    const tokens = jwt(method, file(method, key));
    const token = await tokens.sign(ANN);
    assert.equal(await tokens.verify(token), tokens.cached(token));
    assert.equal(tokens.cached(token)?.authRevision, 7);
    nowMs += TTL_MS;
    assert.deepEqual(
      [tokens.cached(token), await tokens.verify(token)],
      [undefined, errors.invalidAuthToken],
    );
  }
});

test('a JWT with another algorithm, no signature or changed claims is invalid', async () => {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  const publicFile = file('public', publicKey);
  const verifier = jwt('EdDSA', undefined, publicFile);
  const token = await jwt('EdDSA', file('private', privateKey)).sign(ANN);
  const [header, claims, signature] = token.split('.');
  const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  for (const forged of [
    await jwt('HS256', publicFile).sign(ANN),
    `${encode({ alg: 'none' })}.${claims}.`,
    `${header}.${encode({ username: 'root', revision: 7 })}.${signature}`,
    'nonsense',
  ]) {
    assert.equal(await verifier.verify(forged), errors.invalidAuthToken);
  }
  assert.equal(await verifier.verify(token), verifier.cached(token));
  await assert.rejects(verifier.sign(ANN), /verify-only/);
});

test('new JWT keys take effect without a restart, once both files match', async () => {
  const [first, second] = [generateKeyPairSync('ed25519'), generateKeyPairSync('ed25519')];
  const tokens = jwt('EdDSA', file('key', first.privateKey), file('key.pub', first.publicKey));
  const old = await tokens.sign(ANN);
  await tokens.verify(old);
  file('key', second.privateKey);
  nowMs += JWT_KEY_RELOAD_MS;
  assert.equal(tokens.cached(old)?.username, 'ann');
  file('key.pub', second.publicKey);
  nowMs += JWT_KEY_RELOAD_MS;
  assert.deepEqual([tokens.cached(old), await tokens.verify(old)], [undefined, errors.invalidAuthToken]);
  const renewed = await tokens.sign(ANN);
  assert.equal(await tokens.verify(renewed), tokens.cached(renewed));
});

test('unusable JWT keys fail the start with the reason', () => {
  assert.throws(() => jwt('RS256'), /needs priv-key, pub-key or both/);
  assert.throws(() => jwt('HS256', file('empty', '')), /empty: the file is empty/);
  assert.throws(() => jwt('RS256', join(directory, 'missing')), /cannot read a key from .*missing/);
  assert.throws(
    () => jwt('ES256', file('ed', generateKeyPairSync('ed25519').privateKey)),
    /prime256v1, but .* is ed25519/,
  );
});
