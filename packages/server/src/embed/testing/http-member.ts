// An in-process member that tests call over HTTP: the v2 API and the JSON gateway.
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { type Logger, silentLogger } from '../../logging/logger.ts';
import { startServer } from '../server.ts';
import { testConfig } from './fixtures.ts';

export interface HttpMember {
  readonly url: string;
  readonly warnings: readonly string[];
  /** `line` is `METHOD /path`. A string body is sent as it is, any other as JSON. */
  send(line: string, body?: unknown, authorization?: string): Promise<Response>;
  /** Asserts the status and returns the body. */
  expect(status: number, line: string, body?: unknown, authorization?: string): Promise<string>;
  /** Creates `root:v3-secret`, enables v3 auth and returns a token. */
  enableV3Auth(): Promise<string>;
  stop(): Promise<void>;
}

export const basic = (credentials: string): string => `Basic ${Buffer.from(credentials).toString('base64')}`;

export async function startHttpMember(t: TestContext, flags: readonly string[] = []): Promise<HttpMember> {
  let stop = async (): Promise<void> => {};
  // Registered first, so that the member stops before its directory is removed.
  t.after(() => stop());
  const { config, ports } = await testConfig(t, () => ['--bcrypt-cost=4', ...flags]);
  const warnings: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: (message) => warnings.push(message),
    named: () => logger,
  };
  stop = (await startServer(config, logger, assert.ifError)).stop;
  const url = `http://127.0.0.1:${ports.client}`;
  const send: HttpMember['send'] = (line, body, authorization) => {
    const [method = '', path] = line.split(' ');
    const headers = { 'content-type': 'application/json', ...(authorization && { authorization }) };
    return fetch(url + path, {
      method,
      headers,
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
  };
  const expect: HttpMember['expect'] = async (status, line, body, authorization) => {
    const response = await send(line, body, authorization);
    const text = await response.text();
    assert.equal(response.status, status, `${line}: ${response.status} ${text}`);
    return text;
  };
  const enableV3Auth = async (): Promise<string> => {
    const root = { name: 'root', password: 'v3-secret' };
    await expect(200, 'POST /v3/auth/user/add', root);
    await expect(200, 'POST /v3/auth/user/grant', { user: 'root', role: 'root' });
    await expect(200, 'POST /v3/auth/enable', {});
    return JSON.parse(await expect(200, 'POST /v3/auth/authenticate', root)).token;
  };
  return { url, warnings, send, expect, enableV3Auth, stop };
}
