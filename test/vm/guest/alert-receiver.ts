/** Receives the webhooks of a cluster on port 8080, and appends their bodies to a file. */

import {createWriteStream} from 'node:fs';
import {createServer} from 'node:http';

const file = createWriteStream(process.argv[2]!, {flags: 'a'});

createServer((request, response) => {
  request.on('end', () => response.end()).pipe(file, {end: false});
}).listen(8080, () => process.stdout.write('up\n'));
