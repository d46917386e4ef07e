/**
 * The service of `ha demo`: a web server that answers with the name of its node. The launcher
 * starts the server in a session of its own. So the server outlives the daemon, as a real service
 * does.
 * Arguments: PORT NODE PIDFILE. The server prints `listening` when it accepts connections. The
 * launcher waits for this line.
 */

import {renameSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:http';

const [port = '', node = '', pidFile = ''] = process.argv.slice(2);

const server = createServer((_request, response) => {
  // Close the connection after each response. The client must then reconnect for every request, and
  // so sees which node is serving right now.
  response.writeHead(200, {'content-type': 'text/plain', 'connection': 'close'});
  response.end(`${node}\n`);
});

server.on('error', (error) => {
  process.stderr.write(`web server of ${node}: ${error.message}\n`);
  process.exit(1);
});

server.listen(Number(port), '127.0.0.1', () => {
  // The server writes its own pid file, because the launcher may not know the pid: on FreeBSD it
  // starts the server through daemon(8), which forks.
  writeFileSync(`${pidFile}.new`, `${process.pid}\n`);
  renameSync(`${pidFile}.new`, pidFile);
  process.stdout.write('listening\n');
});

process.on('SIGTERM', () => process.exit(0));
