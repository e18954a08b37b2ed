// /v2/stats/{store,self,leader} and /v2/machines.
import { formatGoDuration } from '@quorate/base';
import { expireTimeFromMs, formatExpireTime, jsonString } from '@quorate/v2store';
import type { FollowerStats, SelfStats } from '../../contracts/member-api.ts';
import type { V2Call, V2Response } from '../dispatch/v2-call.ts';
import type { V2Needs } from './needs.ts';
import { sendJson, sendMessage } from './respond.ts';

export function serveStats(needs: V2Needs, { route, response }: V2Call): void {
  const name = route.path.slice('/v2/stats/'.length);
  if (name === 'store') {
    sendJson(response, 200, needs.store.statsJson());
  } else if (name === 'self') {
    sendJson(response, 200, selfStatsJson(needs.selfStats(), needs.clock.wallMs()));
  } else {
    const followers = needs.leaderStats();
    if (followers === undefined) sendMessage(response, 403, 'not current leader');
    else sendJson(response, 200, leaderStatsJson(needs.selfStats().id, followers));
  }
}

/** Client URLs of all members. */
export function serveMachines(needs: V2Needs, response: V2Response): void {
  const body = needs.clientURLs().join(', ');
  response.writeHead(200, {
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Length': Buffer.byteLength(body),
  });
  response.end(body);
}

function timeJson(unixMs: number): string {
  return `"${formatExpireTime(expireTimeFromMs(unixMs))}"`;
}

function selfStatsJson(stats: SelfStats, nowMs: number): string {
  const uptime = formatGoDuration(Math.max(0, nowMs - stats.leaderSinceMs));
  return (
    `{"name":${jsonString(stats.name)},"id":${jsonString(stats.id)},"state":"${stats.state}"` +
    `,"startTime":${timeJson(stats.startTimeMs)},"leaderInfo":{"leader":${jsonString(stats.leaderId)}` +
    `,"uptime":"${uptime}","startTime":${timeJson(stats.leaderSinceMs)}}` +
    `,"recvAppendRequestCnt":${stats.recvAppendRequests},"sendAppendRequestCnt":${stats.sendAppendRequests}}`
  );
}

function leaderStatsJson(leader: string, followers: readonly FollowerStats[]): string {
  const entries = [...followers]
    .sort((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0))
    .map(({ id, latency, success, fail }) => {
      const { current, average, standardDeviation, minimum, maximum } = latency;
      return (
        `${jsonString(id)}:{"latency":{"current":${current},"average":${average}` +
        `,"standardDeviation":${standardDeviation},"minimum":${minimum},"maximum":${maximum}}` +
        `,"counts":{"fail":${fail},"success":${success}}}`
      );
    });
  return `{"leader":${jsonString(leader)},"followers":{${entries.join(',')}}}`;
}
