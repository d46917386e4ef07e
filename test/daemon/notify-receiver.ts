/** A program for python3 that prints what is sent to a socket like that of systemd. */

import {spawnSync} from 'node:child_process';

export const hasPython = spawnSync('python3', ['--version']).status === 0;
export const receiverText = `
import socket, sys
one = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
one.bind(sys.argv[1])
while True:
    print(one.recv(4096).decode(), flush=True)
`;
