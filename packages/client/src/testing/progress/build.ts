// The modules of one build of the client. The model takes them as a parameter, so that it can run earlier releases too.

/** @param root the URL of a client's `dist` folder, with a final slash */
export async function loadBuild(root: URL = new URL('../../', import.meta.url)) {
  const load = (path: string) => import(new URL(`${path}.js`, root).href);
  return {
    ...((await load('index')) as typeof import('../../index.ts')),
    ...((await load('keyspace')) as typeof import('../../keyspace.ts')),
    ...((await load('keyspace/scope')) as typeof import('../../keyspace/scope.ts')),
    ...((await load('keyspace/codec')) as typeof import('../../keyspace/codec.ts')),
    ...((await load('connection/background')) as typeof import('../../connection/background.ts')),
  };
}

export type Build = Awaited<ReturnType<typeof loadBuild>>;
