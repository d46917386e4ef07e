/**
 * What runs on both nodes, like the web server of a recipe: it answers each datagram with the name
 * of its node, and accepts connections on which it never answers.
 */

import {createSocket} from 'node:dgram';
import {createServer, type Socket} from 'node:net';
import {hostname} from 'node:os';

const port = Number(process.argv[2]);
const name = hostname();
const polls = createSocket('udp6');
polls.on('message', (_text, from) => polls.send(name, from.port, from.address, () => undefined));

// A socket with unread data leaves nothing in the kernel when it is killed, as after a power cut.
const kept: Socket[] = [];
const server = createServer({pauseOnConnect: true}, (socket) => kept.push(socket));
polls.bind(port, () => server.listen({port, backlog: 4_096}, () => console.log('listens')));
