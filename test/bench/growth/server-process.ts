/** Answers the checks of all services of a node. */

import {createServer} from 'node:http';

createServer((_request, response) => response.end()).listen(Number(process.argv[2]), '127.0.0.1');
