/**
 * The shipped commands with each provider's real client, against a mock. The nodes have no route
 * out and an empty home. Every endpoint of a client, including that of its metadata service, is the
 * mock. Each test asserts that the client has tried to reach nothing else.
 */

import {expect} from 'vitest';
import {adviceFor} from '../../src/drivers/ip/address/claim/commands.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {projectRoot, type ClusterNode} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {aws} from '../emulators/cloud/aws.ts';
import {azure, azureOrigin, azurePort} from '../emulators/cloud/azure.ts';
import {cloudAddress, cloudToken, origin, withCloud} from '../emulators/cloud/cloud.ts';
import type {Dialect} from '../emulators/cloud/dialect.ts';
import {google} from '../emulators/cloud/google.ts';
import {floatingName, hetzner} from '../emulators/cloud/hetzner.ts';
import {openstack} from '../emulators/cloud/openstack.ts';

type Variables = Readonly<Record<string, string>>;

interface Client {
  readonly provider: string;
  readonly dialect: Dialect;
  readonly machine: (number: number) => string;
  readonly variables: Variables;
  readonly prepare?: (node: ClusterNode, env: Variables) => Promise<unknown>;
}

/** Where `npm run test:extended` installs it. */
const gcloud = '/var/cache/understudy-tests/gcloud/bin';
const home = '/tmp/home';

/** Puts a program before the installed one. */
const wrapped = (name: string, line: string) => (node: ClusterNode) =>
  node.must(['sh', '-c', `cat >${home}/${name} && chmod +x ${home}/${name}`], {
    input: `#!/bin/sh\n${line} "$@"\n`,
  });

/** Starts a name server that records the queries and answers none. Returns what it has recorded. */
async function recordLookups(node: ClusterNode): Promise<() => Promise<string>> {
  const settings = String.raw`nameserver 127.0.0.1\noptions timeout:1 attempts:1\n`;
  await node.must(['sh', '-c', `printf '${settings}' >/etc/resolv.conf`]);
  const file = '/tmp/lookups';
  await node.start(
    ['socat', '-u', 'UDP-RECV:53,bind=127.0.0.1', `OPEN:${file},creat,append`],
    'dns',
  );
  const recorded = () => node.must(['cat', '-v', file]);
  await waitFor('the name server records a query', async () => {
    await node.exec(['getent', 'ahostsv4', 'canary.invalid']);
    return (await recorded()).includes('canary');
  });
  await node.must(['truncate', '-s', '0', file]);
  return recorded;
}

/** Counts the attempts to reach an IPv4 address outside of the node's own networks. */
async function unroutedCount(node: ClusterNode): Promise<number> {
  const lines = (await node.must(['grep', '^Ip:', '/proc/net/snmp'])).split('\n');
  const [names = [], values = []] = lines.map((line) => line.split(' '));
  return Number(values[names.indexOf('OutNoRoutes')]);
}

const mockHost = new URL(origin).host;

const ofAws = {
  dialect: aws,
  machine: (number: number) => `eni-${number}`,
  variables: {
    AWS_ACCESS_KEY_ID: cloudToken,
    AWS_SECRET_ACCESS_KEY: 'none',
    AWS_DEFAULT_REGION: 'eu-west-1',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_EC2_METADATA_SERVICE_ENDPOINT: origin,
    AWS_MAX_ATTEMPTS: '1',
  },
  // Debian's version has no variable for the endpoint.
  prepare: wrapped('aws', `exec /usr/bin/aws --endpoint-url ${origin}`),
};

async function logInToAzure(node: ClusterNode, env: Variables): Promise<void> {
  const run = (line: string) => node.must(line.split(' '), {env, deadlineMs: 60_000});
  await run(
    'openssl req -config /dev/null -x509 -newkey rsa:2048 -nodes -subj /CN=mock ' +
      `-addext subjectAltName=IP:127.0.0.1 -keyout ${home}/key -out ${home}/cert`,
  );
  const tls = `cert=${home}/cert,key=${home}/key,verify=0`;
  const listen = `OPENSSL-LISTEN:${azurePort},bind=127.0.0.1,fork,${tls}`;
  await node.start(['socat', listen, `TCP:${mockHost}`], 'tls');
  await waitFor('TLS listens', async () => (await run('ss -Hltn')).includes(`:${azurePort} `));
  // Without this file, az asks GitHub for its newest version.
  const query = 'import importlib.metadata as m; print(m.version("azure-cli-core"))';
  const local = (await node.must(['/usr/bin/python3', '-c', query])).trim();
  await node.must(['sh', '-c', `mkdir ${home}/azure && cat >${home}/azure/versionCheck.json`], {
    input: JSON.stringify({versions: {core: {local}}}),
  });
  await run(`az cloud register --name mock --endpoint-resource-manager ${azureOrigin}`);
  await run('az cloud set --name mock');
  const tenant = '00000000-0000-0000-0000-000000000001';
  await run(`az login --service-principal --tenant ${tenant} -u u -p ${cloudToken}`);
}

const clients: readonly Client[] = [
  {
    provider: `hetzner ${floatingName}`,
    dialect: hetzner,
    machine: (number) => `node${number}`,
    variables: {HCLOUD_ENDPOINT: `${origin}/v1`, HCLOUD_TOKEN: cloudToken},
  },
  {provider: 'aws', ...ofAws},
  {provider: 'aws rtb-1', ...ofAws},
  {
    provider: 'openstack',
    dialect: openstack,
    machine: (number) => `port-${number}`,
    variables: {
      OS_AUTH_URL: `${origin}/v3`,
      OS_AUTH_TYPE: 'v3applicationcredential',
      OS_APPLICATION_CREDENTIAL_ID: 'id',
      OS_APPLICATION_CREDENTIAL_SECRET: cloudToken,
    },
  },
  {
    provider: 'google default web',
    dialect: google,
    machine: (number) => `zone-a/node${number}`,
    variables: {
      CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE: `${origin}/compute/v1/`,
      CLOUDSDK_AUTH_ACCESS_TOKEN: cloudToken,
      CLOUDSDK_COMPONENT_MANAGER_DISABLE_UPDATE_CHECK: 'true',
      CLOUDSDK_CONFIG: `${home}/gcloud-config`,
      CLOUDSDK_CORE_CHECK_GCE_METADATA: 'false',
      CLOUDSDK_CORE_DISABLE_USAGE_REPORTING: 'true',
      CLOUDSDK_CORE_PROJECT: 'p',
      CLOUDSDK_PYTHON: `${gcloud}/python`,
      // Some of gcloud's libraries ignore CHECK_GCE_METADATA.
      GCE_METADATA_HOST: mockHost,
      GCE_METADATA_IP: mockHost,
      GCE_METADATA_ROOT: mockHost,
    },
    prepare: wrapped('gcloud', `exec ${gcloud}/gcloud`),
  },
  {
    provider: 'azure g routes web',
    dialect: azure,
    machine: (number) => `10.50.0.${number}`,
    variables: {
      AZURE_CONFIG_DIR: `${home}/azure`,
      AZURE_CORE_COLLECT_TELEMETRY: 'false',
      AZURE_EXTENSION_USE_DYNAMIC_INSTALL: 'no',
      REQUESTS_CA_BUNDLE: `${home}/cert`,
    },
    prepare: logInToAzure,
  },
];

for (const {provider, dialect, machine, variables, prepare} of clients) {
  const title = `provider = ${provider} claims the address, names its holder, and fails if refused`;
  clusterTest(title, {disk: 'none', links: 1}, (cluster) =>
    withCloud(cluster, {dialect}, async (cloud) => {
      const node = cluster.node('node1');
      const [name, ...words] = provider.split(' ');
      const own = {...variables, HOME: home, PATH: `${home}:/usr/sbin:/usr/bin:/sbin:/bin`};
      await node.must(['sh', '-c', `mkdir ${home} && [ -z "$(ip route show default)" ]`]);
      const lookups = await recordLookups(node);
      const unrouted = await unroutedCount(node);
      expect(unrouted).not.toBeNaN();
      await prepare?.(node, own);
      const call = (action: string, number: number) =>
        node.exec([`${projectRoot}/conf/providers/${name}`, action, ...words], {
          env: {...own, HA_ADDRESS: cloudAddress, HA_MACHINE: machine(number)},
          deadlineMs: 90_000,
        });
      const said = async (action: string, number: number): Promise<string> => {
        const {code, stdout, stderr} = await call(action, number);
        expect(code, `${action}: ${stderr}\n${cloud.requests.join('\n')}`).toBe(0);
        return stdout.trim();
      };

      await said('ready', 1);
      expect(cloud.claims).toEqual([]);
      await said('claim', 1);
      expect(cloud.holder).toBe('node1');
      expect(await said('holder', 2)).not.toBe(machine(2));
      await said('claim', 2);
      await said('claim', 2);
      expect(cloud.holder).toBe('node2');
      expect(await said('holder', 2)).toBe(machine(2));

      cloud.setMode('refuse');
      const {code, stdout, stderr} = await call('ready', 1);
      expect(code).not.toBe(0);
      expect(adviceFor({kind: 'exited', code, stdout, stderr}), stderr).toMatch(/credentials/);
      expect(stdout + stderr).not.toContain(cloudToken);

      expect(await lookups()).toBe('');
      expect(await unroutedCount(node)).toBe(unrouted);
      expect(await node.must(['find', home, '-path', '*gcloud*', '-name', '*.log'])).toBe('');
    }),
  );
}
