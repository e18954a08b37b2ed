// Maintenance.Downgrade: validates, enables or cancels a downgrade of the cluster by one minor version.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { DowngradeAction, type DowngradeRequest, DowngradeResponse } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import type { DowngradeInfo, PlainResult } from '../../../contracts/member-api.ts';
import { isDowngradeTarget } from '../../../state/membership/version.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { failWith } from '../../dispatch/status.ts';
import { replyWith, type V3Context } from '../context.ts';
import { CallSink } from '../result-sinks.ts';

/** Registers Downgrade. */
export function registerDowngrade(
  dispatcher: Dispatcher,
  context: V3Context<'membership' | 'propose' | 'revision'>,
): void {
  const { member } = context;

  const respond = (call: UnaryCall): void => {
    // Major and minor only, as in etcd.
    const version = member.membership.clusterVersion()?.split('.').slice(0, 2).join('.') ?? '';
    replyWith(
      context,
      call,
      member.revision(),
      DowngradeResponse.encode(DowngradeResponse.create({ version })),
    );
  };
  const respondToSet = (call: UnaryCall, _result: PlainResult): void => respond(call);
  const set = (call: UnaryCall, request: DowngradeInfo, caller: Caller): void => {
    member.propose(
      { kind: 'downgradeInfoSet', request, raw: undefined, requester: caller.identity },
      new CallSink(context, call, respondToSet),
    );
  };

  const decide = (call: UnaryCall, request: DowngradeRequest, caller: Caller): void => {
    if (request.action === DowngradeAction.CANCEL) {
      if (!member.membership.downgradeInfo().enabled) {
        failWith(call, errors.noInflightDowngrade);
        return;
      }
      set(call, { enabled: false, targetVersion: '' }, caller);
      return;
    }
    const target = clusterVersionOf(request.version);
    if (target === undefined) {
      failWith(call, errors.wrongDowngradeVersionFormat);
      return;
    }
    const failure = checkTarget(
      target,
      member.membership.clusterVersion(),
      member.membership.downgradeInfo(),
    );
    if (failure !== undefined) {
      failWith(call, failure);
      return;
    }
    if (request.action === DowngradeAction.VALIDATE) {
      respond(call);
      return;
    }
    set(call, { enabled: true, targetVersion: target }, caller);
  };

  dispatcher.unary(methods.Maintenance.Downgrade, decide);
}

/** `3.6` and `3.6.4` both mean 3.6.0. Returns undefined for an invalid version. */
export function clusterVersionOf(text: string): string | undefined {
  const match = /^(\d+)\.(\d+)(\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?)?$/.exec(text);
  return match === null ? undefined : `${Number(match[1])}.${Number(match[2])}.0`;
}

export const downgradeTooFar = new EtcdError(
  GrpcCode.InvalidArgument,
  'etcdserver: invalid downgrade target version: no cluster can be downgraded to a version before 3.5',
);

/** The target must be one minor version below the cluster's, and only one downgrade may be in progress. */
export function checkTarget(
  target: string,
  clusterVersion: string | undefined,
  inFlight: DowngradeInfo,
): EtcdError | undefined {
  if (clusterVersion === undefined) return errors.clusterVersionUnavailable;
  const [major, minor] = clusterVersion.split('.') as [string, string];
  if (target !== `${major}.${Number(minor) - 1}.0`) return errors.invalidDowngradeTargetVersion;
  if (!isDowngradeTarget(target)) return downgradeTooFar;
  return inFlight.enabled ? errors.downgradeInProcess : undefined;
}
