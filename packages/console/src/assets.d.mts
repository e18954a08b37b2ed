/** The built console by file name, written to dist/assets.mjs by scripts/build-console.mjs. */
export declare const assets: ReadonlyMap<string, { readonly type: string; readonly base64: string }>;
