/** The OpenAPI description of the HTTP interface. The build writes it to `conf/openapi.json`. */

import {z} from 'zod';
import {orderBody} from './order-shape.ts';
import {verbs, type Order} from './orders.ts';
import {event, explanation, outcome, problem, trace} from './schema.ts';
import {status} from './status-schema/status.ts';

type Json = Readonly<Record<string, unknown>>;

const refs = (id: string): string => `#/components/schemas/${id}`;

/** Newer versions may add fields, so all objects allow additional ones. */
function schemas(): Json {
  const made = z.toJSONSchema(z.globalRegistry, {
    uri: refs,
    override: ({jsonSchema}) => {
      if (jsonSchema.additionalProperties === false) delete jsonSchema.additionalProperties;
    },
  });
  // The registry has them in the order in which their modules were loaded.
  const sorted = Object.entries(made.schemas).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(
    sorted.map(([id, {$schema: _dialect, $id: _id, ...schema}]) => [id, schema]),
  );
}

function refTo(schema: z.ZodType): Json {
  return {$ref: refs(schema.meta()!.id!)};
}

const content = (type: string, schema: Json): Json => ({[type]: {schema}});
const text = content('text/plain', {type: 'string'});
const problems = {description: 'refused', content: content('application/json', refTo(problem))};

const answer = (description: string, body: Json): Json => ({description, content: body});

const nameParameter = {name: 'name', in: 'path', required: true, schema: {type: 'string'}};
const query = (name: string, type: string, description: string): Json => ({
  name,
  in: 'query',
  description,
  schema: {type},
});

const get = (summary: string, good: Json, parameters: readonly Json[] = []): Json => ({
  get: {
    summary,
    ...(parameters.length === 0 ? {} : {parameters}),
    responses: {200: good, default: problems},
  },
});

const check = (summary: string, parameters: readonly Json[]): Json => ({
  get: {
    summary,
    ...(parameters.length === 0 ? {} : {parameters}),
    responses: {
      200: answer('The answer is yes. The body is one word', text),
      503: answer('The answer is no. The body gives the reason in one word', text),
    },
  },
});

const reading: Json = {
  '/service/{name}': check('Whether the service runs on this node without a problem', [
    nameParameter,
    query(
      'standby',
      'string',
      'If set, the check passes only if the service is stopped on this node but could start here',
    ),
  ]),
  '/node': check('Whether this node can run services', []),
  '/metrics': get('Metrics for Prometheus', answer('exposition format 0.0.4', text)),
  '/v1/status': get(
    'The state of the cluster, as printed by ha status --json',
    answer('the status', content('application/json', refTo(status))),
  ),
  '/v1/events': get(
    'Returns the stored events, oldest first. With "Accept: text/event-stream", new events ' +
      'follow as they happen',
    answer('the events', {
      ...content('application/json', {type: 'array', items: refTo(event)}),
      ...content('text/event-stream', {type: 'string'}),
    }),
    [
      query('service', 'string', 'Only events of this service'),
      query('limit', 'integer', 'Maximum number of events'),
      query('since', 'integer', 'Only events with a higher sequence number'),
      query(
        'node',
        'string',
        'The node whose events are returned. Cannot be combined with text/event-stream',
      ),
    ],
  ),
  '/v1/copies': get(
    'How far each replica lagged behind during the last week',
    answer(
      'one entry for each replica',
      content('application/json', {type: 'array', items: refTo(trace)}),
    ),
  ),
  '/v1/services/{name}/explain': get(
    'Why the service runs or does not run on each node, as printed by ha explain --json',
    answer('the status as each node reports it', content('application/json', refTo(explanation))),
    [nameParameter],
  ),
};

function orderPath(scope: Order['scope'], verb: string): readonly [string, Json] {
  const isNamed = scope !== 'cluster';
  const done = content('application/json', refTo(outcome));
  const post = {
    summary: `The same as ha ${verb}`,
    security: [{token: []}],
    ...(isNamed ? {parameters: [nameParameter]} : {}),
    requestBody: {content: content('application/json', refTo(orderBody))},
    responses: {
      200: answer('done', done),
      202: answer('still running', done),
      428: {...problems, description: 'needs "confirm": true'},
      default: problems,
    },
  };
  return [`/v1/${scope}${isNamed ? '/{name}' : ''}/${verb}`, {post}];
}

export function openapi(version: string): Json {
  const scopes = Object.keys(verbs) as readonly Order['scope'][];
  const orders = scopes.flatMap((scope) =>
    Object.keys(verbs[scope]).map((verb) => orderPath(scope, verb)),
  );
  return {
    openapi: '3.1.0',
    info: {title: 'understudy', version, license: {name: 'MIT', identifier: 'MIT'}},
    paths: {...reading, ...Object.fromEntries(orders)},
    components: {
      schemas: schemas(),
      securitySchemes: {token: {type: 'http', scheme: 'bearer'}},
    },
  };
}
