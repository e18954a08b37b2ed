// Settings of the audit log and of distributed tracing.
import type { RotationSettings } from '../logging/log-rotation.ts';
import { parseRotation } from './log-rotation.ts';
import { type Settings, SettingsError } from './settings.ts';

export type AuditLevel = 'admin' | 'writes' | 'all';

export interface AuditSettings {
  readonly path: string;
  readonly level: AuditLevel;
  readonly rotation: RotationSettings;
}

export interface TracingSettings {
  readonly collector: { readonly host: string; readonly port: number };
  readonly serviceName: string;
  readonly instanceId: string;
  readonly samplesPerMillion: number;
}

/** @throws SettingsError */
export function auditSettings(settings: Settings): AuditSettings | undefined {
  const path = settings.text('audit-log');
  if (path === '') {
    if (settings.isChanged('audit-log-level'))
      throw new SettingsError('--audit-log-level requires --audit-log FILE');
    return undefined;
  }
  return {
    path,
    level: settings.text('audit-log-level') as AuditLevel,
    rotation: parseRotation(settings.text('audit-log-rotation-config-json')),
  };
}

/** @throws SettingsError */
export function tracingSettings(settings: Settings): TracingSettings | undefined {
  if (!settings.bool('enable-distributed-tracing')) return undefined;
  const address = settings.text('distributed-tracing-address');
  const match = /^(?:\[([^\]]+)\]|([^:/\s]*)):(\d+)$/.exec(address);
  const port = Number(match?.[3]);
  if (match === null || port < 1 || port > 65_535) {
    throw new SettingsError(
      `invalid --distributed-tracing-address ${JSON.stringify(address)}: expected host:port`,
    );
  }
  return {
    collector: { host: match[1] || match[2] || 'localhost', port },
    serviceName: settings.text('distributed-tracing-service-name'),
    instanceId: settings.text('distributed-tracing-instance-id') || settings.text('name'),
    samplesPerMillion: settings.int('distributed-tracing-sampling-rate'),
  };
}
