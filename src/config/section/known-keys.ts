/**
 * Lists the OpenSVC service keys that this version recognises but does not implement. Most of them
 * cause a note. Descriptive keys such as `comment` are accepted silently. A key causes an error if
 * ignoring it would change the service's behaviour.
 */

import {leftKey, unsupportedKey} from '../language/left-key.ts';
import {sharedKeys} from './common-keys.ts';

/**
 * How a key that has no effect is reported:
 * - `cosmetic`: not at all
 * - `unused`: as a note
 * - `unsupported`: as a warning
 * - `refused`: as an error
 * - null: as a warning about an unknown key
 */
export type KeyFate = 'cosmetic' | 'unused' | 'unsupported' | 'refused' | null;

const cosmetic = ['app', 'comment', 'desc', 'env', 'id', 'service_type', 'show_disabled'];

const unused = [
  'addr',
  'alias',
  'autostart_node',
  'bwlimit',
  'comp_schedule',
  'create_pg',
  'expose',
  'flex_max',
  'flex_min',
  'flex_target',
  'gateway',
  'guestos',
  'host_mode',
  'hostname',
  'info',
  'info_schedule',
  'info_timeout',
  'kill',
  'lock_timeout',
  'mirror',
  'mkfs_opt',
  'mode',
  'no_preempt_abort',
  'osvc_root_path',
  'placement',
  'presnap_trigger',
  'postsnap_trigger',
  'priority',
  'prkey',
  'provision',
  'provision_timeout',
  'pull_timeout',
  'push_schedule',
  'rcmd',
  'restore_from',
  'registry_creds',
  'resinfo_schedule',
  'restart_delay',
  'rollback',
  'rootfs',
  'run_schedule',
  'schedule',
  'security_mirror',
  'shared',
  'size',
  'snap_size',
  'soft_affinity',
  'soft_anti_affinity',
  'stat_timeout',
  'status_log',
  'status_schedule',
  'status_timeout',
  'sync_max_delay',
  'sync_schedule',
  'sync_timeout',
  'template',
  'template_options',
  'unprovision',
  'unprovision_timeout',
  'vg',
  'wait_dns',
  'wait_syncs_timeout',
];

const refused = [
  'children',
  'configs_environment',
  'constraints',
  'cwd',
  'encap',
  'environment',
  'group',
  'hard_affinity',
  'hard_anti_affinity',
  'parents',
  'perm',
  'promote_rw',
  'retcodes',
  'scale',
  'scsireserv',
  'secrets_environment',
  'slaves',
  'stonith',
  'subset',
  'user',
];

const fates = new Map<string, KeyFate>([
  ...cosmetic.map((key) => [key, 'cosmetic'] as const),
  ...unused.map((key) => [key, 'unused'] as const),
  ...refused.map((key) => [key, 'refused'] as const),
]);

const refusedPattern = /_requires$|^limit_/;
/**
 * Matches keys without an effect in this version: commands before or after `provision`,
 * `unprovision` and `startstandby`, and limits of control groups (`pg_...`).
 */
const unusedPattern = /^(?:blocking_)?(?:pre|post)_(?:(?:un)?provision|startstandby)$|^pg_/;
export function defaultKeyFate(key: string, section = 'DEFAULT'): KeyFate {
  if (leftKey(key, section) !== null) return 'unused';
  if (unsupportedKey(key, section) !== null) return 'unsupported';
  const known = fates.get(key);
  if (known !== undefined) return known;
  if (unusedPattern.test(key)) return 'unused';
  return refusedPattern.test(key) ? 'refused' : null;
}

/**
 * True for a key that ha recognizes in every resource section, even if it ignores or refuses that
 * key. In `[ocf#N]` such a key is never a parameter of the agent.
 */
export function isResourceKey(key: string): boolean {
  const isCommon = Object.hasOwn(sharedKeys, key);
  return (
    isCommon ||
    cosmetic.includes(key) ||
    key === 'restarts' ||
    refusedPattern.test(key) ||
    unusedPattern.test(key)
  );
}

/**
 * Decides how to report a key that this resource type does not support. A key that resource
 * sections generally accept, such as `restarts`, is reported as having no effect here instead of as
 * unknown.
 */
export function resourceKeyFate(key: string, section: string): KeyFate {
  // Only in [DEFAULT] is it a label. Here `environment` is meant.
  if (key === 'env') return null;
  const isCommon = key === 'restarts' || Object.hasOwn(sharedKeys, key);
  return defaultKeyFate(key, section) ?? (isCommon ? 'unused' : null);
}
