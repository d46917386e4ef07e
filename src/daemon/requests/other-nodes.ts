/** Forwards a request to the node that it is for. */

import type {Exchange, Reply} from '../../operator/control/io/session.ts';
import type {Request} from '../../operator/control/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {End, RequestPorts} from './request-ports.ts';

export class OtherNodes {
  readonly #ports: Pick<RequestPorts, 'config' | 'node' | 'peer'>;

  constructor(ports: Pick<RequestPorts, 'config' | 'node' | 'peer'>) {
    this.#ports = ports;
  }

  forward(node: NodeName, request: Request, exchange: Exchange): void {
    const peer = this.#ports.peer(node);
    if (peer === null) {
      const {nodes} = this.#ports.config();
      // There is no connection object for the target node. Either its name is wrong, or a reload
      // has only just added the node.
      const isKnown = nodes.includes(node) && node !== this.#ports.node;
      const text = isKnown
        ? `this node is not connected to ${node} yet: try again in a moment`
        : `${node} is not one of the other nodes (all nodes: ${nodes.join(', ')})`;
      const exit = isKnown ? exitCodes.unreachable : exitCodes.noSuch;
      exchange.reply({kind: 'end', exit, text, data: null});
      return;
    }
    let isWanted = true;
    exchange.onGone(() => (isWanted = false));
    const pass = (reply: Reply): void => exchange.reply(reply);
    if (request.op === 'events') exchange.onGone(() => peer.forget(pass));
    peer.request(request, pass, () => isWanted);
  }

  /**
   * Returns the final answer of another node. Earlier lines, such as the progress, are passed to
   * `part`.
   */
  endOf(node: NodeName, request: Request, part: Exchange): Promise<End> {
    return new Promise((resolve) => {
      const reply = (line: Reply): void => {
        if (line.kind === 'end') resolve(line);
        else part.reply(line);
      };
      this.forward(node, request, {reply, onGone: (listener) => part.onGone(listener)});
    });
  }
}
