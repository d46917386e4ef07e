/** What load balancers, dashboards and programs ask the HTTP port, and what alerts tell them. */

import {agentVariables} from '../../src/operator/alerts/agent-variables.ts';
import {bodyOf} from '../../src/operator/alerts/forms.ts';
import {openapi} from '../../src/operator/web/openapi.ts';
import {orderBody} from '../../src/operator/web/order-shape.ts';
import {lineOf} from '../../src/operator/web/orders.ts';
import {routeOf} from '../../src/operator/web/route.ts';
import {causeOf, messageOf} from '../alerts/support.ts';
import {PathTypes} from './path-types.ts';
import {keepPromises} from './promised.ts';

/** The part of JSON Schema that the description of the port uses. */
interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

interface Operation {
  readonly parameters?: readonly {readonly name: string; readonly in: string}[];
  readonly responses: Readonly<
    Record<string, {readonly content: Readonly<Record<string, {readonly schema: Schema}>>}>
  >;
}

const {paths, components} = openapi('') as {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: {readonly schemas: Readonly<Record<string, Schema>>};
};

const operations = Object.entries(paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(
    ([method, operation]) => [`${method.toUpperCase()} ${path}`, operation] as const,
  ),
);

const bodies = [
  {},
  {to: 'node2'},
  {why: 'test'},
  {for: '2h'},
  {wait: '2m'},
  {dryRun: true},
  {confirm: true},
].map((body) => JSON.stringify(body));

function requests(): readonly string[] {
  return operations.flatMap(([route, {parameters = []}]) => {
    const line = route.replace('{name}', route.includes('/nodes/') ? 'node2' : 'web');
    if (line.startsWith('POST')) return bodies.map((body) => `${line} ${body}`);
    const queries = parameters.filter((one) => one.in === 'query');
    return [line, line.replace('GET', 'HEAD'), ...queries.map(({name}) => `${line}?${name}=7`)];
  });
}

/** What is looked up, or the role that an order needs and the command that it becomes. */
function meaningOf(request: string): string | null {
  const [method = '', url = '', body = '{}'] = request.split(' ');
  const route = routeOf({method, url, accept: '*/*', lastEvent: ''});
  if (route.kind === 'ask' || route.kind === 'health') {
    const questions = route.kind === 'ask' ? [route.question] : route.checks;
    const said = questions.flatMap(Object.entries).filter(([, value]) => value !== null);
    return said.map((pair) => pair.join('=')).join(' ');
  }
  const fields = orderBody.safeParse(JSON.parse(body));
  if (route.kind !== 'order' || !fields.success) return null;
  const order = lineOf({...route.order, body: fields.data});
  return typeof order === 'string' ? null : `${order.role}: ha ${order.line.join(' ')}`;
}

keepPromises({
  name: 'routes',
  to: 'clients of HTTP',
  questions: requests,
  ask: meaningOf,
  // What a later release says besides is welcome.
  isKept: (was, is) => is.startsWith(`${was} `),
});

/** Each path below `path` with a type that may stand there. As in JSON, null tells nothing. */
function typesIn(schema: Schema, path: string): readonly (readonly [string, string])[] {
  const {$ref: ref, type = [], properties = {}, additionalProperties: each, items} = schema;
  const name = ref?.split('/').at(-1);
  if (name !== undefined) return typesIn(components.schemas[name]!, path);
  return [
    ...[type].flat().flatMap((one) => (one === 'null' ? [] : [[path, one] as const])),
    ...[...(schema.anyOf ?? []), ...(schema.oneOf ?? [])].flatMap((one) => typesIn(one, path)),
    ...Object.entries(properties).flatMap(([key, one]) => typesIn(one, `${path}.${key}`)),
    ...(each === undefined ? [] : typesIn(each, `${path}.*`)),
    ...(items === undefined ? [] : typesIn(items, `${path}[]`)),
  ];
}

/** All orders are answered alike, so one stands for them. */
const described = Map.groupBy(
  operations
    .filter(([route]) => route.startsWith('GET') || route.endsWith('/switch'))
    .flatMap(([route, {responses}]) =>
      Object.entries(responses).flatMap(([status, {content}]) =>
        Object.entries(content).flatMap(([form, {schema}]) =>
          typesIn(schema, `${route} ${status} ${form} `),
        ),
      ),
    ),
  ([path]) => path.trim(),
);

keepPromises({
  name: 'http-answers',
  to: 'clients of HTTP',
  questions: () => [...described.keys()],
  ask: (path) => {
    const types = described.get(path)?.map(([, type]) => type);
    return types === undefined ? null : [...new Set(types)].toSorted().join(' or ');
  },
});

const told = new PathTypes();
for (const more of [
  {kind: 'DOWN'},
  {kind: 'NODE_LOST', service: null, node: 'node2'},
  {kind: 'FENCE_FAILED', service: null, node: 'node2'},
  {kind: 'LINK', service: null},
]) {
  const message = messageOf({cause: causeOf(more), others: ['db']});
  told.add('webhook', bodyOf('json', message, null));
  told.add(`program for ${more.kind}`, agentVariables(message, {recipient: null, sequence: 1}));
}

keepPromises({
  name: 'alerts',
  to: 'receivers of alerts',
  questions: () => told.paths(),
  ask: (path) => told.typeOf(path),
});
