import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { silentLogger } from '../logging/logger.ts';
import { startServer } from './server.ts';
import { testConfig } from './testing/fixtures.ts';

const onFatal = (error: Error): void => {
  throw error;
};

test('--root-password-file enables authentication when it is off, and otherwise changes nothing', async (t) => {
  const { config } = await testConfig(t, () => ['--bcrypt-cost=4']);
  const rootPasswordFile = `${config.dataDir}.password`;
  const clientWith = (password?: string): EtcdClient => {
    const login = password === undefined ? {} : { username: 'root', password };
    const client = new EtcdClient({ endpoints: config.advertiseClientUrls, ...login });
    t.after(() => client.close());
    return client;
  };
  const warnings: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (text: string) => text.startsWith('--root') && warnings.push(text),
  };
  const startedWith = async (password: string, use: () => Promise<unknown>): Promise<void> => {
    writeFileSync(rootPasswordFile, password);
    const server = await startServer({ ...config, rootPasswordFile }, logger, onFatal);
    try {
      await assert.rejects(clientWith().kv.put('key', 'value'), /user name is empty/);
      await use();
    } finally {
      await server.stop();
    }
  };
  await startedWith('first: $ö', () => clientWith('first: $ö').kv.put('key', 'value'));
  await startedWith('ignored', () => clientWith('first: $ö').auth.disable());
  await startedWith('second', () => clientWith('second').kv.put('key', 'value'));
  assert.deepEqual(warnings, []);
  await startedWith('spaces \n', () => clientWith('second').auth.disable());
  assert.match(warnings.join(), /trailing spaces/);
  await startedWith('\ufeffthird\r\n', async () => {
    for (const password of ['third', '\ufeffthird\r\n']) await clientWith(password).kv.put('key', 'value');
  });
});

test('an unusable --root-password-file ends the start before anything is written', async (t) => {
  const { config } = await testConfig(t);
  const rootPasswordFile = `${config.dataDir}.password`;
  const start = () => startServer({ ...config, rootPasswordFile }, silentLogger, onFatal);
  await assert.rejects(start(), { name: 'FatalError', message: /cannot read --root-password-file/ });
  for (const content of ['', '\n', 'two\nlines']) {
    writeFileSync(rootPasswordFile, content);
    await assert.rejects(start(), { name: 'FatalError', message: /must hold a password/ });
  }
  assert.equal(existsSync(config.dataDir), false);
});
