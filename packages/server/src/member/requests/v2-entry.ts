// Encodes v2 requests as log entries. Member attributes and the cluster version must be readable by a member whose
// version is not known yet: etcd 3.4 crashes on their v3 form, and 3.7.1 on a bare v2 request. So these entries hold both
// forms. etcd up to 3.6 and Quorate apply the `v2` field; 3.7 no longer knows that field and applies the other.
import { InternalRaftRequest, RequestHeader, V2Request } from '@quorate/proto';
import { CLUSTER_VERSION_PATH, memberOfAttributesPath } from '../../state/membership/cluster.ts';
import { parseAttributes } from '../../state/membership/cluster-member.ts';
import { isAboutKeys } from '../features/v2-support.ts';

export function encodeV2Entry(request: V2Request): Uint8Array {
  const v3 = request.method === 'PUT' && !isAboutKeys(request) ? v3FormOf(request) : undefined;
  if (v3 === undefined) return V2Request.encode(request);
  const header = RequestHeader.create({ ID: request.ID });
  return InternalRaftRequest.encode(InternalRaftRequest.create({ header, v2: request, ...v3 }));
}

function v3FormOf({ path, val }: V2Request): Partial<InternalRaftRequest> | undefined {
  if (path === CLUSTER_VERSION_PATH) return { clusterVersionSet: { ver: val } };
  const memberID = memberOfAttributesPath(path);
  if (memberID === undefined) return undefined;
  const { name, clientURLs } = parseAttributes(val);
  return { clusterMemberAttrSet: { memberID, memberAttributes: { name, clientUrls: [...clientURLs] } } };
}
