/** The URL of `[hb#N]` with `type = bucket`. */

import {expect, test} from 'vitest';
import {bucketUrlFault, regionIn} from '../../src/config/cluster/bucket.ts';

test.each([
  'https://s3.example/leases/blue',
  'https://leases.s3.eu-central-1.amazonaws.com/',
  'http://[fd00::1]:9000/leases',
])('%s is the URL of a bucket', (url) => expect(bucketUrlFault(url)).toBeNull());

test.each([
  's3://leases/blue',
  'https://key:secret@s3.example/leases',
  'https://s3.example/leases?X-Amz-Signature=secret',
  'https://s3.example/leases/../other',
  'https://s3.example:99999/leases',
])('%s is refused', (url) => expect(bucketUrlFault(url)).toMatchSnapshot());

test.each([
  ['https://leases.s3.eu-central-1.amazonaws.com', 'eu-central-1'],
  ['https://s3-us-gov-west-1.amazonaws.com/leases', 'us-gov-west-1'],
  ['https://fsn1.your-objectstorage.com/leases', 'us-east-1'],
])('requests to %s are signed for %s', (url, region) => expect(regionIn(url)).toBe(region));
