// Every source of S3 credentials, against mocks on loopback.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { connect, type TcpNetConnectOpts } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { CertificateAuthority } from '../harness/certificates.ts';
import { eventually } from '../harness/cluster.ts';
import { noIsolation as skip } from '../harness/isolation.ts';
import { command, projectRoot } from '../harness/process.ts';
import { KEYS, refuse, serve, storeAt } from './scripted-server.ts';
import { scratch } from './tools.ts';

const EXPIRATION = '2100-01-01T00:00:00Z';
const ROLE = { AccessKeyId: 'id', SecretAccessKey: 'key', Expiration: EXPIRATION };

const sessionXml = (token: string, expiration = EXPIRATION, action = 'AssumeRoleWithWebIdentity'): string =>
  `<${action}Response><${action}Result><Credentials><AccessKeyId>id</AccessKeyId><SecretAccessKey>key</SecretAccessKey><SessionToken>${token}</SessionToken><Expiration>${expiration}</Expiration></Credentials></${action}Result></${action}Response>`;

/** AWS's library reads the process's own variables. These replace them, with a new home that has `files` in `.aws`. */
function use(t: TestContext, variables: object, files: Record<string, string> = {}): NodeJS.ProcessEnv {
  const home = scratch(t);
  mkdirSync(join(home, '.aws'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, '.aws', name), text);
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  return Object.assign(process.env, { HOME: home }, variables);
}

/** One server is the bucket, STS, the container's endpoint and the instance metadata service. */
async function mockAws(t: TestContext) {
  const instanceRequests: string[] = [];
  const endpoint = await serve(t, ({ url = '', headers }, response, body) => {
    if (url.startsWith('/b/?')) return refuse(response, 403, `Signed-${headers['x-amz-security-token']}`);
    if (url.startsWith('/b/')) return response.end(headers['x-amz-security-token']);
    if (url === '/container') return response.end(JSON.stringify({ ...ROLE, Token: headers.authorization }));
    if (url.startsWith('/latest/')) {
      instanceRequests.push(url);
      return response.end(url.endsWith('/role') ? JSON.stringify({ ...ROLE, Token: 'instance' }) : 'role');
    }
    const form = new URLSearchParams(String(body));
    const proof = form.get('WebIdentityToken') ?? headers['x-amz-security-token'];
    return response.end(
      sessionXml(`${form.get('RoleArn')}-by-${proof}`, EXPIRATION, form.get('Action') ?? ''),
    );
  });
  const endpoints = { AWS_ENDPOINT_URL: endpoint, AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint };
  const tokenFile = join(scratch(t), 'token');
  writeFileSync(tokenFile, 'token');
  /** The session token with which the bucket is read. */
  const tokenWith = async (variables: object, files = {}): Promise<string> =>
    String(await storeAt(endpoint, { environment: use(t, { ...endpoints, ...variables }, files) }).get('a'));
  return { endpoint, endpoints, tokenFile, tokenWith, instanceRequests };
}

const keys = (token: string): string =>
  `aws_access_key_id=id\naws_secret_access_key=key\naws_session_token=${token}\n`;
const PROCESS = `credential_process=echo '${JSON.stringify({ ...ROLE, Version: 1, SessionToken: 'process' })}'\n`;

test('the first source that is configured supplies the credentials', { skip }, async (t) => {
  const { endpoint, tokenFile, tokenWith } = await mockAws(t);
  const container = { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/container` };
  const variables = { AWS_PROFILE: 'p' };
  const files = { config: '[profile p]\nregion=eu-west-1\n' };
  // Each source is added to those after it.
  for (const [expected, moreVariables, moreFiles] of [
    ['instance', { AWS_EC2_METADATA_DISABLED: 'false' }, {}],
    ['ecs', { ...container, AWS_CONTAINER_AUTHORIZATION_TOKEN: 'ecs' }, {}],
    ['token', { AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile }, {}],
    ['process', {}, { config: `[profile p]\n${PROCESS}` }],
    ['config', {}, { config: `[profile p]\n${keys('config')}` }],
    [
      'role-by-base',
      {},
      { config: `[profile p]\nrole_arn=role\nsource_profile=base\n[profile base]\n${keys('base')}` },
    ],
    ['web-by-token', { AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_ROLE_ARN: 'web' }, {}],
    ['file', {}, { credentials: `[p]\n${keys('file')}` }],
    ['variables', { ...KEYS, AWS_SESSION_TOKEN: 'variables' }, {}],
  ] as const)
    assert.equal(
      await tokenWith(Object.assign(variables, moreVariables), Object.assign(files, moreFiles)),
      expected,
    );
});

test("ECS's relative URI is a path on the task's agent", { skip }, async (t) => {
  const { endpoint, tokenWith } = await mockAws(t);
  const hosts: unknown[] = [];
  // The agent's address is fixed, so every connection is made to the mock instead.
  t.mock.method(Agent.prototype as Agent, 'createConnection', ({ host }: TcpNetConnectOpts) => {
    hosts.push(host);
    return connect(Number(new URL(endpoint).port), '127.0.0.1');
  });
  const variables = {
    AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: '/container',
    AWS_CONTAINER_AUTHORIZATION_TOKEN: 'ecs',
  };
  assert.equal(await tokenWith(variables), 'ecs');
  assert.equal(hosts[0], '169.254.170.2');
});

test('a profile may use the session of aws sso login', { skip }, async (t) => {
  const { endpoint, endpoints } = await mockAws(t);
  const portal = await serve(t, ({ url = '', headers }, response) => {
    const sessionToken = `${new URL(url, endpoint).searchParams.get('role_name')}-by-${headers['x-amz-sso_bearer_token']}`;
    const keys = { accessKeyId: 'id', secretAccessKey: 'key', expiration: Date.parse(EXPIRATION) };
    response.end(JSON.stringify({ roleCredentials: { ...keys, sessionToken } }));
  });
  const config = `[default]\nsso_session=work\nsso_account_id=1\nsso_role_name=role\n[sso-session work]\nsso_region=eu-west-1\nsso_start_url=${portal}\n`;
  const environment = use(t, { ...endpoints, AWS_ENDPOINT_URL_SSO: portal }, { config });
  const store = storeAt(endpoint, { environment });
  await assert.rejects(store.get('a'), /the profile default: .*aws sso login/);
  const cache = join(environment['HOME'] ?? '', '.aws', 'sso', 'cache');
  mkdirSync(cache, { recursive: true });
  const file = join(cache, `${createHash('sha1').update('work').digest('hex')}.json`);
  writeFileSync(file, JSON.stringify({ accessToken: 'login', expiresAt: EXPIRATION }));
  assert.equal(String(await store.get('a')), 'role-by-login');
});

test('the instance metadata service is asked only if AWS_EC2_METADATA_DISABLED is false', {
  skip,
}, async (t) => {
  const { tokenFile, tokenWith, instanceRequests } = await mockAws(t);
  for (const variables of [{}, { AWS_EC2_METADATA_DISABLED: '' }, { AWS_EC2_METADATA_DISABLED: 'true' }])
    await assert.rejects(tokenWith(variables), /no S3 credentials.*AWS_EC2_METADATA_DISABLED=false/);
  const config =
    '[default]\nrole_arn=a\nsource_profile=b\n[profile b]\nrole_arn=b\ncredential_source=Ec2InstanceMetadata\n';
  await assert.rejects(tokenWith({}, { config }), /set AWS_EC2_METADATA_DISABLED=false/);
  const web = `[default]\nrole_arn=web\nweb_identity_token_file=${tokenFile}\n`;
  assert.equal(await tokenWith({ AWS_DEFAULTS_MODE: 'auto' }, { config: web }), 'web-by-token');
  assert.deepEqual(instanceRequests, []);
  assert.equal(await tokenWith({ AWS_EC2_METADATA_DISABLED: 'false' }, { config }), 'a-by-b-by-instance');
});

test('a source that fails or hangs is reported, and not passed over', { skip }, async (t) => {
  const { endpoint, tokenWith } = await mockAws(t);
  const config = '[default]\ncredential_process=echo locked >&2 && false\n';
  await assert.rejects(
    tokenWith({ AWS_EC2_METADATA_DISABLED: 'false' }, { config }),
    /the profile default: .*\nlocked$/,
  );
  const environment = use(t, { AWS_CONTAINER_CREDENTIALS_FULL_URI: await serve(t, () => {}) });
  await assert.rejects(
    storeAt(endpoint, { environment, stallMs: 20 }).get('a'),
    /container.*no response within/,
  );
});

test('a credential_process that hangs is ended', { skip }, async (t) => {
  const pidFile = join(scratch(t), 'pid');
  const config = `[default]\ncredential_process=echo $$ >${pidFile} && exec sleep 20\n`;
  const store = storeAt(await serve(t, () => {}), { environment: use(t, {}, { config }), stallMs: 1000 });
  await assert.rejects(store.get('a'), /the profile default: no response within/);
  const pid = readFileSync(pidFile, 'utf8').trim();
  await eventually('its end', 5000, async () => !existsSync(`/proc/${pid}`) || undefined);
});

test('rotated keys in the file take effect at once', { skip }, async (t) => {
  const environment = use(t, { AWS_PROFILE: 'my profile' });
  const store = storeAt((await mockAws(t)).endpoint, { environment });
  for (const token of ['old', 'new']) {
    writeFileSync(join(environment['HOME'] ?? '', '.aws', 'credentials'), `[my profile]\n${keys(token)}`);
    assert.equal(String(await store.get('a')), token);
  }
});

test('a command has the providers, needs no home, trusts AWS_CA_BUNDLE for STS, and prints no warning', {
  skip,
}, async (t) => {
  const { endpoint, endpoints, tokenFile } = await mockAws(t);
  const authority = new CertificateAuthority(scratch(t), 'ca');
  const tls = authority.issue('sts', { commonName: 'sts', alternativeNames: ['IP:127.0.0.1'] });
  use(t, {
    ...endpoints,
    AWS_ENDPOINT_URL_STS: await serve(t, (_, response) => response.end(sessionXml('session')), tls),
    AWS_CA_BUNDLE: authority.cert,
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ROLE_ARN: 'role',
  });
  const withoutHome = ['--map-user=54321', 'env', '-u', 'HOME', process.execPath];
  const args = [...withoutHome, command('etcdutl'), 'archive', 'list', `s3://b?endpoint=${endpoint}`];
  assert.match((await runCommand('unshare', args)).stderr, /^Error: .*Signed-session\n$/);
});

test("the emergency guide gives etcdutl the member's credentials", { skip }, async (t) => {
  const url = `s3://b?endpoint=${(await mockAws(t)).endpoint}&region=r`;
  const settings = `ETCD_ARCHIVE_URL=${url}\nAWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=a/+b\nAWS_SESSION_TOKEN="unit"\n`;
  const file = join(use(t, {}, { settings })['HOME'] ?? '', '.aws', 'settings');
  const guide = readFileSync(join(projectRoot, 'docs/emergencies/LOST-CLUSTER.md'), 'utf8');
  const [, step = ''] = /^\[m1\]# (.*AWS_.*)/m.exec(guide) ?? [];
  const script = `${step.replace('/etc/default/quorate', file)}\n"$@"`;
  const args = ['-c', script, '-', process.execPath, command('etcdutl'), 'archive', 'list', url];
  assert.match((await runCommand('bash', args)).stderr, /Signed-unit\n$/);
});

test('a web identity token is exchanged once, and again when the session ends', { skip }, async (t) => {
  const directory = scratch(t);
  const tokenFile = join(directory, 'token');
  const tokens: string[] = [];
  let lifetimeMs = 3_600_000;
  const sts = await serve(t, (_, response, body) => {
    const form = new URLSearchParams(String(body));
    const token = form.get('WebIdentityToken') ?? '';
    if (form.get('Action') !== 'AssumeRoleWithWebIdentity' || form.get('RoleArn') !== 'arn:role')
      return refuse(response, 403, 'AccessDenied');
    tokens.push(token);
    const expiration = new Date(Date.now() + lifetimeMs).toISOString();
    return response.end(sessionXml(`for ${token}`, expiration));
  });
  let revoked = '';
  const endpoint = await serve(t, ({ headers }, response) =>
    headers['x-amz-security-token'] === revoked
      ? refuse(response, 400, 'ExpiredToken')
      : response.end(headers['x-amz-security-token']),
  );
  const environment = use(t, {
    AWS_SHARED_CREDENTIALS_FILE: join(directory, 'absent'),
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ROLE_ARN: 'arn:role',
    AWS_ENDPOINT_URL_STS: sts,
  });
  const store = storeAt(endpoint, { environment });
  const session = async (): Promise<string> => String(await store.get('a/b'));
  await assert.rejects(session(), /AWS_WEB_IDENTITY_TOKEN_FILE.*ENOENT/);

  writeFileSync(tokenFile, 'first+token\n');
  assert.deepEqual(await Promise.all([session(), session()]), ['for first+token', 'for first+token']);
  assert.equal(await session(), 'for first+token');
  assert.deepEqual(tokens, ['first+token']);

  writeFileSync(tokenFile, 'second');
  [revoked, lifetimeMs] = ['for first+token', 400];
  assert.equal(await session(), 'for second');
  writeFileSync(tokenFile, 'third');
  await eventually('a renewal', 30_000, async () => (await session()) === 'for third' || undefined);

  const withRole = (role: string): Promise<unknown> =>
    storeAt(endpoint, { environment: { ...environment, AWS_ROLE_ARN: role } }).get('a/b');
  await assert.rejects(withRole(''), /AWS_ROLE_ARN is not/);
  await assert.rejects(withRole('arn:other'), /for the role arn:other: .*AccessDenied$/);
});

test('a session outlasts failed renewals until it expires, and a refusal by S3 does not end it', {
  skip,
}, async (t) => {
  const directory = scratch(t);
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'token');
  let nowMs = Date.now();
  const expiresAtMs = nowMs + 3_600_000;
  t.mock.method(Date, 'now', () => nowMs);
  let exchanges = 0;
  const sts = await serve(t, (_, response) =>
    ++exchanges > 1
      ? refuse(response, 403, 'AccessDenied')
      : response.end(sessionXml('session', new Date(expiresAtMs).toISOString())),
  );
  const endpoint = await serve(t, ({ url, headers }, response) =>
    url?.endsWith('forbidden')
      ? refuse(response, 403, 'AccessDenied')
      : response.end(headers['x-amz-security-token']),
  );
  const environment = use(t, {
    AWS_SHARED_CREDENTIALS_FILE: join(directory, 'absent'),
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ROLE_ARN: 'arn:role',
    AWS_ENDPOINT_URL_STS: sts,
  });
  const store = storeAt(endpoint, { environment });
  await assert.rejects(store.get('a/forbidden'), /AccessDenied/);
  assert.deepEqual([String(await store.get('a/b')), exchanges], ['session', 1]);

  // A second renewal begins only after the first has failed. An unhandled rejection would fail this test, as it would crash a member.
  nowMs = expiresAtMs - 1;
  for (let reads = 0; exchanges < 3; reads++) {
    assert.ok(reads < 1000, 'the renewal is repeated');
    assert.equal(String(await store.get('a/b')), 'session');
  }
  nowMs = expiresAtMs;
  await assert.rejects(store.get('a/b'), /for the role arn:role: .*AccessDenied$/);
});

test('credentials come from the variables or else from the chosen profile, with their session token', {
  skip,
}, async (t) => {
  const endpoint = await serve(t, ({ headers }, response) =>
    response.end(
      `${/Credential=(\w+)\/\d+\/([\w-]+)/.exec(String(headers.authorization))?.slice(1)},${headers['x-amz-security-token']}`,
    ),
  );
  const file = join(use(t, {})['HOME'] ?? '', 'credentials');
  writeFileSync(
    file,
    ['default', 'other']
      .map((name) => `[${name}]\naws_access_key_id = ${name}\naws_secret_access_key = s\n`)
      .join(''),
  );
  const sentWith = async (variables: object) =>
    String(
      await storeAt(endpoint, { environment: { AWS_SHARED_CREDENTIALS_FILE: file, ...variables } }).get('a'),
    );
  assert.equal(await sentWith({ ...KEYS, AWS_SESSION_TOKEN: 'token', AWS_REGION: 'a' }), 'test,a,token');
  assert.equal(await sentWith({ AWS_ACCESS_KEY_ID: 'half', AWS_DEFAULT_REGION: 'b' }), 'default,b,undefined');
  assert.equal(await sentWith({ AWS_PROFILE: 'other' }), 'other,us-east-1,undefined');
  await assert.rejects(sentWith({ AWS_PROFILE: 'absent' }), /no S3 credentials/);
});
