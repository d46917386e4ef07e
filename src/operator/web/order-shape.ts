/** What an order over HTTP may contain. The library is large, so only orders load this file. */

import {z} from 'zod';
import {parseDuration} from '../../base/common/duration.ts';
import {isName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';

const waitMsMax = 600_000;
const span = (most: number) =>
  z.string().refine((text) => {
    const ms = parseDuration(text);
    return ms !== null && ms > 0 && ms <= most;
  }, 'expected a duration such as 30s or 2h');

export const orderBody = z
  .strictObject({
    to: z.string().refine(isName, 'expected the name of a node').optional(),
    why: z.string().max(limits.running.whyChars.most).optional(),
    for: span(Number.MAX_SAFE_INTEGER).optional(),
    /** How long the request waits for the end of the command. */
    wait: span(waitMsMax).optional(),
    /** True for a dry run, which only reports what the command would do. */
    dryRun: z.boolean().optional(),
    /**
     * Confirms a risky command. Without it, the server refuses such a command, and its response
     * says what to check first.
     */
    confirm: z.boolean().optional(),
  })
  .meta({id: 'Order'});

export const order = z.strictObject({
  scope: z.enum(['services', 'nodes', 'cluster']),
  /** The name of the service or node. Null if the command concerns the cluster. */
  name: z.string().refine(isName).nullable(),
  verb: z.string().max(20),
  body: orderBody,
});
export type Order = z.infer<typeof order>;
