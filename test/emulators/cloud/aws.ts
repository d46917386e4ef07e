/** EC2: the interfaces eni-1, eni-2, ... The address is a route of rtb-1, or a secondary one. */

import type {Answer, Dialect} from './dialect.ts';

const error = (status: number, code: string, message: string): Answer => [
  status,
  `<Response><Errors><Error><Code>${code}</Code><Message>${message}</Message></Error></Errors>` +
    '<RequestID>1</RequestID></Response>',
];
const set = (name: string, ...items: readonly string[]): string =>
  `<${name}>${items.map((one) => `<item>${one}</item>`).join('')}</${name}>`;
const privateIp = (text: string): string => `<privateIpAddress>${text}</privateIpAddress>`;
const route = (to: string, machine: number): string =>
  `<destinationCidrBlock>${to}</destinationCidrBlock>` +
  `<networkInterfaceId>eni-${machine}</networkInterfaceId>`;

export const aws: Dialect = {
  refusals: {
    outage: error(503, 'Unavailable', 'The server is overloaded'),
    throttle: error(503, 'RequestLimitExceeded', 'Request limit exceeded.'),
    refuse: error(401, 'AuthFailure', 'AWS was not able to validate the provided credentials'),
  },
  answer({body}, world) {
    const form = new URLSearchParams(body);
    const [action, {address}, holder] = [form.get('Action'), world, world.holder()];
    const done = (content = '<return>true</return>'): Answer => [
      200,
      `<${action}Response>${content}</${action}Response>`,
    ];
    if (action === 'DescribeRouteTables' && form.get('RouteTableId.1') === 'rtb-1') {
      const routes = [route('0.0.0.0/0', 7), ...(holder ? [route(`${address}/32`, holder)] : [])];
      return done(set('routeTableSet', set('routeSet', ...routes)));
    }
    const id = form.get('NetworkInterfaceId') ?? form.get('NetworkInterfaceId.1');
    const machine = world.machines.find((one) => `eni-${one}` === id);
    if (machine === undefined) return error(400, 'InvalidNetworkInterfaceID.NotFound', `${id}`);
    if (action === 'DescribeNetworkInterfaces') {
      const all = [`10.50.0.${machine}`, ...(holder === machine ? [address] : [])];
      return done(set('networkInterfaceSet', set('privateIpAddressesSet', ...all.map(privateIp))));
    }
    const isRoute =
      action === 'ReplaceRoute' &&
      form.get('RouteTableId') === 'rtb-1' &&
      form.get('DestinationCidrBlock') === `${address}/32`;
    const isSecondary =
      action === 'AssignPrivateIpAddresses' &&
      form.get('PrivateIpAddress.1') === address &&
      form.get('AllowReassignment') === 'true';
    if (!isRoute && !isSecondary) return null;
    if (form.get('DryRun') === 'true') return error(412, 'DryRunOperation', 'It would succeed');
    world.point(machine);
    return done();
  },
};
