// Keeps what depends on the internals of Node.js, V8 or the C library in packages/host, and listed on its design page.

const INTERNALS = [
  [/\bc(Function|Call|Address)\(|['"](koffi|node:ffi)['"]/, 'a C call'],
  [/\bsetFlagsFromString\b|\bglobalThis\.gc\b/, "V8's flags or collector"],
  [/['"]node:vm['"]|\bprocess\.binding\b|\bgetOwnPropertySymbols\b/, "the runtime's internals"],
  [/\._(?!tcp\b)[a-z]|\[['"]_[a-z]\w*['"]\]|\{ _[a-z]\w*:|\bhttpAllowHalfOpen\b/, 'a private field'],
  [/\bawait \w+\.(data)?sync\(\)/, "a FileHandle's sync, which Plug'n'Play lacks; call syncHandle"],
  [
    /\b(rename|rm|rmdir|unlink)(Sync)?\b[^;]*\} from 'node:fs|\bfs\.(rename|rm|unlink)/,
    'node:fs to rename or delete; its own functions retry on Windows',
  ],
];
/** The function in a C prototype, and a V8 flag. */
const C_FUNCTION = /(?<='(?:void|int|long|\w+_t) \*?)\w+(?=\()/g;
const V8_FLAG = /(?<=['`])--[a-z-]+/g;

/** @param code of a product file outside packages/host, without comments */
export function internalsIn(code) {
  return INTERNALS.filter(([pattern]) => pattern.test(code)).map(([, what]) => what);
}

/** @param code of a product file in packages/host */
export function unlistedIn(code, designPage) {
  const flags = code.includes('setFlagsFromString') ? code.match(V8_FLAG) : [];
  return [...(code.match(C_FUNCTION) ?? []), ...(flags ?? [])].filter(
    (name) => !designPage.includes(`\`${name}\``),
  );
}
