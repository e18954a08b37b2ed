// Preload (`node --require`) for etcd's robustness suite, which skips its exploratory scenarios unless the server lists its
// failpoints. The list is empty, so the suite picks among the faults that it injects from outside.
'use strict';
const { createServer } = require('node:http');
const { isMainThread } = require('node:worker_threads');

const port = Number(process.env.GOFAIL_HTTP?.split(':').at(-1));
if (isMainThread && port > 0) {
  createServer((request, response) => response.writeHead(request.method === 'GET' ? 200 : 404).end())
    .listen(port, '127.0.0.1')
    .unref();
}
