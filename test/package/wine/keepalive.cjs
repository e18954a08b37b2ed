// Preloaded into Node.js under Wine 8, where a connection fails if it sets a keepalive time.
'use strict';
process.binding('tcp_wrap').TCP.prototype.setKeepAlive = () => 0;
require('../../../scripts/test/emulate/in-threads.cjs')(__filename);
