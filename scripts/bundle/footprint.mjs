// Keeps the bundle small in the memory of the process that loads it.

/**
 * Importing a built-in module evaluates all of its exports, including those that Node.js loads on first use. For `node:http`
 * that is a WebSocket client, with HTTP/2 and web streams. With this plugin, an export is evaluated only where it is used.
 */
export const lazyHttp = {
  name: 'lazy-http',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:http$/ }, ({ path }) => ({ path, namespace: 'builtin' }));
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}');`,
    }));
  },
};

const COMMENT_LINE = /^ *(\/\/|\/?\*).*/gm;
const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * V8 keeps the source of every module, at two bytes a character if any one character needs them. esbuild escapes such
 * characters in strings, but not in comments.
 */
export function asciiComments(source) {
  return source.replace(COMMENT_LINE, (line) => line.replace(/[\u0080-\uffff]/g, escaped));
}
