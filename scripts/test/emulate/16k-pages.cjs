// Preload (`node --require`) that gives new stores the 16 KiB pages of Apple Silicon. LMDB takes the system's page size.
'use strict';
const lmdb = require('lmdb');

const { open } = lmdb;
lmdb.open = (options) => open({ pageSize: 16_384, ...options });
require('./in-threads.cjs')(__filename);
