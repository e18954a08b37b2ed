type Log = (message: string, fields?: Readonly<Record<string, unknown>>) => void;

/** The part of a structured logger that the proxies use. */
export interface ProxyLogger {
  readonly info: Log;
  readonly warn: Log;
}
