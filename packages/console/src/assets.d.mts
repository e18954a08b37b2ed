/** The built console by file name, each loaded on its first request; written to dist/assets.mjs by scripts/build/console.mjs. */
export declare const assets: ReadonlyMap<
  string,
  () => Promise<{ readonly type: string; readonly base64: string }>
>;
