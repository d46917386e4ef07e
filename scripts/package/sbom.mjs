// A software bill of materials (SBOM) for each package, in the CycloneDX format. npm describes
// every module in package-lock.json, and this file keeps those that the package really contains.

import {existsSync, globSync, readFileSync, writeFileSync} from 'node:fs';
import {basename, join} from 'node:path';
import {ownNode, root} from '../lib/process.mjs';
import {bundledModules} from './bundle.mjs';
import {outputOf} from './output.mjs';

/** These keys of `process.versions` do not name a library. */
const notLibraries = ['node', 'modules', 'napi', 'cldr', 'tz', 'unicode'];

function referenceOf(folder) {
  const {name, version} = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  return `${name}@${version}`;
}

/** Returns the modules that were copied as directories into the tree below `work`. */
function copiedModules(work) {
  const pattern = '*/{usr,usr/local}/lib/understudy/node_modules/{*,@*/*}/package.json';
  return globSync(pattern, {cwd: work}).map((path) => referenceOf(join(work, path, '..')));
}

/** Identifies the runtime as Node.js for vulnerability scanners, and lists its libraries. */
function describeNode(component) {
  const versions = JSON.parse(outputOf([ownNode, '-p', 'JSON.stringify(process.versions)']));
  if (versions.node !== component.version) {
    throw new Error(`${ownNode} is not version ${component.version}. Run npm ci.`);
  }
  const components = Object.entries(versions)
    .filter(([name, version]) => version !== '' && !notLibraries.includes(name))
    .map(([name, version]) => ({type: 'library', name, version}));
  const cpe = `cpe:2.3:a:nodejs:node.js:${component.version}:*:*:*:*:*:*:*`;
  return {...component, type: 'platform', description: 'Node.js', cpe, components};
}

/** npm ignores the older key `licenses`, in which some modules still declare their licence. */
function olderLicences({name}) {
  const file = join(root, 'node_modules', name, 'package.json');
  const {licenses} = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
  return licenses?.map(({type}) => ({license: {name: type}}));
}

function describe(all, {file, references, date}) {
  const components = references.map((reference) => {
    const found = all.components.find((one) => one['bom-ref'] === reference);
    if (found === undefined) {
      throw new Error(`${reference} is installed but is not in package-lock.json. Run npm ci.`);
    }
    // npm's scope and properties say how a module is installed, which no longer applies.
    const licenses = found.licenses ?? olderLicences(found);
    const component = {...found, licenses, scope: 'required', properties: []};
    return found.name.startsWith('node-linux-') ? describeNode(component) : component;
  });
  // npm takes the name from the directory of the clone.
  const own = {name: 'understudy', type: 'application', description: basename(file)};
  const component = {...all.metadata.component, ...own, properties: []};
  const isInside = (reference) => [component['bom-ref'], ...references].includes(reference);
  const dependencies = all.dependencies
    .filter(({ref}) => isInside(ref))
    .map(({ref, dependsOn}) => ({ref, dependsOn: dependsOn.filter(isInside)}));
  const lifecycles = [{phase: 'build'}];
  const metadata = {...all.metadata, timestamp: date.toISOString(), lifecycles, component};
  // The serial number is optional, and npm's is random.
  return {...all, serialNumber: undefined, metadata, components, dependencies};
}

/** Writes FILE.cdx.json beside each package that `makeKinds` has returned. */
export async function writeSboms(made, date) {
  // With --omit=dev, npm would also omit the modules that both the program and a tool use.
  const options = ['--sbom-format=cyclonedx', '--package-lock-only', '--include=dev'];
  const all = JSON.parse(outputOf(['npm', 'sbom', ...options]));
  const folders = await bundledModules(join(root, 'dist'));
  const bundled = folders.map((folder) => referenceOf(join(root, folder)));
  for (const {file, work} of made) {
    const references = [...new Set([...bundled, ...copiedModules(work)])].map(String).sort();
    const sbom = describe(all, {file, references, date});
    writeFileSync(`${file}.cdx.json`, `${JSON.stringify(sbom, null, 2)}\n`);
  }
}
