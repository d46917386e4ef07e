import {expect, test} from 'vitest';
import {fullName, greetingName} from '../../src/operator/alerts/mail-names.ts';

test.each([
  ['127.0.1.1\tnode1.example.com node1\n', 'node1.example.com'],
  ['127.0.0.1 localhost.localdomain node1 # node1.old.example\n', 'node1'],
  ['192.0.2.9 node1.other.example\n', 'node1'],
])('with the hosts %j node1 is %s', (hosts, name) => {
  expect(fullName('node1', hosts)).toBe(name);
});

test('a machine without a domain greets with its address', () => {
  expect(greetingName('node1.example.com', '192.0.2.1')).toBe('node1.example.com');
  expect(greetingName('node1', '192.0.2.1')).toBe('[192.0.2.1]');
  expect(greetingName('node1', 'fe80::1%eth0')).toBe('[IPv6:fe80::1]');
});
