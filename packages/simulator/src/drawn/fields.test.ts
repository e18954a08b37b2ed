import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AnyMessageType, type MessageValue, services, V2Request, WatchRequest } from '@quorate/proto';
import { type Call, execute } from '../model/model.ts';
import { EMPTY_STATE } from '../model/state.ts';
import { Draw } from '../simulation/draw.ts';
import { methodNamed } from './messages.ts';
import { drawV2 } from './v2-requests.ts';
import { V3Requests } from './v3-requests.ts';

const NO_PASSWORDS = 'The model has no passwords or tokens, which the tests in test/src/auth cover.';
const SET_BY_MEMBER = 'A member sets it, not a client.';
const NEVER_SET: Readonly<Record<string, string>> = {
  'authpb.UserAddOptions.no_password': NO_PASSWORDS,
  'etcdserverpb.AuthUserAddRequest.options': NO_PASSWORDS,
  'etcdserverpb.AuthUserAddRequest.hashedPassword': NO_PASSWORDS,
  'etcdserverpb.AuthUserChangePasswordRequest.hashedPassword': NO_PASSWORDS,
  'etcdserverpb.AuthenticateRequest.name': NO_PASSWORDS,
  'etcdserverpb.AuthenticateRequest.password': NO_PASSWORDS,
  'etcdserverpb.Request.ID': SET_BY_MEMBER,
  'etcdserverpb.Request.Time': SET_BY_MEMBER,
  'etcdserverpb.Request.Expiration': 'A member derives it from the parameter `ttl`, which is drawn.',
};

/** Every field of the requests, and for an enum each of its values. */
function allFields(): Set<string> {
  const { KV, Lease, Watch, Auth } = services;
  const requests = Object.values({ ...KV, ...Lease, ...Watch, ...Auth }).map(({ request }) => request);
  const types = new Set<AnyMessageType>([V2Request, ...requests]);
  const names = new Set<string>();
  for (const { typeName, fields } of types) {
    for (const field of fields) {
      if (field.message) types.add(field.message());
      names.add(`${typeName}.${field.name}`);
      for (const value in field.enum?.values) names.add(`${typeName}.${field.name}=${value}`);
    }
  }
  return names;
}

test('every request field and enum value is drawn in a request that succeeds, or is listed with a reason', () => {
  const unset = allFields();
  const note = ({ typeName, fields }: AnyMessageType, message: object): void => {
    for (const field of fields) {
      for (const value of [(message as MessageValue)[field.property]].flat()) {
        if (field.enum) unset.delete(`${typeName}.${field.name}=${field.enum.names[value as number]}`);
        if (value) unset.delete(`${typeName}.${field.name}`);
        if (value && field.message) note(field.message(), value);
      }
    }
  };
  const draw = new Draw(1, 'fields');
  const scope = { isShared: true, ttls: [5], maxValueBytes: 10 };
  let state = EMPTY_STATE;
  for (let round = 0; round < 2000; round++) {
    const v3 = new V3Requests(draw, state, scope, 'root');
    const v2: Call = { method: 'v2', request: drawV2(draw, state, scope), user: '' };
    note(WatchRequest, v3.watch());
    for (const call of [v3.data(), v3.auth(), v2]) {
      const step = execute(state, call);
      state = step.state;
      if ('code' in step.response || Number(step.response['status']) >= 400) continue;
      note(call.method === 'v2' ? V2Request : methodNamed(call.method).request, call.request);
    }
  }
  assert.deepEqual([...unset].sort(), Object.keys(NEVER_SET).sort());
});
