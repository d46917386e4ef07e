import type {HostFacts} from './host-facts.ts';

/**
 * Returns placeholder facts for simulations, tests and previews, where no real host is examined.
 * They list no devices, interfaces or scripts, so the checks of those are skipped.
 */
export function unknownHost(nodeName: string): HostFacts {
  return {
    nodeName,
    secret: {mode: 0o600, bytes: 64, isLink: false},
    devices: new Map(),
    interfaces: null,
    scripts: new Map(),
  };
}
