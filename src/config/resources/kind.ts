/**
 * The definition of one type of resource: its sections and keys, what it needs on a host, and which
 * settings must be the same on all nodes. A new type needs a file with such a definition, a row in
 * `table.ts`, and a driver with a row in `drivers/registry.ts`.
 */

import type {Launch} from './run-as.ts';
import {resourceId} from '../../base/common/ids.ts';
import type {ResourceTypeName} from '../../base/common/families.ts';
import type {Deadlines} from '../service/deadlines.ts';
import type {Report} from '../findings/findings.ts';
import type {IniSection} from '../read/ini.ts';
import type {KeyTable} from '../read/key-spec.ts';
import type {LauncherFolder} from '../service/launcher-folder.ts';
import {readSection, type SectionContext} from '../read/section.ts';
import type {ConfigFiles} from '../config-files.ts';
import {actionKeysOf, plainActions, type ActionName} from './action-keys.ts';
import {encapsulation, readBase, type ResourceBase} from './base.ts';
import {commonKeys} from './common-keys.ts';
import {valuesOn, type Values} from './values.ts';

/** The properties that every resource has, without those of its type. */
export interface AnyResource extends ResourceBase {
  readonly type: ResourceTypeName;
}

/** The data that is needed to read a section. */
export interface ReadOptions {
  /** The node for which the keys are read. */
  readonly node: string;
  /**
   * The container's node name: the first name in the key `encapnodes`. For a resource inside a
   * container, this name selects the `key@NAME` values. If it is null, the host's name (`node`)
   * selects them.
   */
  readonly encapNode: string | null;
  readonly service: string;
  /** Name of the cluster. */
  readonly cluster: string;
  /** All nodes of the service. */
  readonly nodes: readonly string[];
  /**
   * The nodes at the disaster site. They start the service only if an operator orders it. Absent if
   * there are none.
   */
  readonly drpnodes?: readonly string[];
  readonly deadlines: Deadlines;
  /** The launchers, which are the scripts in `SERVICE.d`. Null if this folder does not exist. */
  readonly folder: LauncherFolder | null;
  /** Path of `SERVICE.d`, even if it does not exist. */
  readonly folderPath: string;
  readonly report: Report;
}

export interface ResourceDraft<Config extends AnyResource = AnyResource> {
  readonly resource: Config;
  /**
   * The sort key for the start order among resources of the same family, such as `fs` or `app`.
   * Numbers sort first, then strings. Resources with null come last, in file order.
   */
  readonly startOrder: number | string | null;
  /**
   * The number from `stop = N`. It does not change the stop order: resources always stop in reverse
   * start order. It is kept only to warn the user if the numbers ask for a different order.
   */
  readonly stopOrder: number | null;
  /**
   * An extra resource that is added automatically for this one, such as a SCSI reservation. It
   * starts before all other resources of its family.
   */
  readonly implied?: AnyResource;
}

/** What a host must have so that the resource can run there. */
export interface HostNeeds {
  /** Absolute paths of the user's scripts and folders. */
  readonly scripts?: readonly string[];
  /** Programs of the operating system, by name without a path. */
  readonly programs?: readonly string[];
  /** Programs, each with the user, working directory and limits that it runs with. */
  readonly commands?: readonly Launch[];
  /** Alternative programs, such as podman and docker. One of them must be installed. */
  readonly anyProgram?: readonly string[];
  /** Resource agents, as `PROVIDER/NAME`. */
  readonly agents?: readonly string[];
  /** The names of systemd units. */
  readonly units?: readonly string[];
  /** Files with a key or a password. */
  readonly secrets?: readonly string[];
  /**
   * Absolute paths of configuration files that belong to other programs. The contents of these
   * files are checked.
   */
  readonly texts?: readonly string[];
  /**
   * Configuration files of other programs that run as root. Other users must not be able to change
   * them.
   */
  readonly foreignConfigs?: readonly string[];
  /** Names of resources in drbd.conf. */
  readonly drbd?: readonly string[];
}

/**
 * Says which sections belong to a resource type. `section` is the part of the section name before
 * `#`, and `types` has the accepted values of the key `type`. An empty string in `types` accepts a
 * section without this key.
 */
export interface SectionMatch {
  readonly section: string;
  /**
   * `any` matches every value of `type` that no other resource type matches. The value is then
   * validated when the section is read.
   */
  readonly types: readonly string[] | 'any';
}

export interface ResourceKind<Config extends AnyResource = AnyResource> {
  readonly type: Config['type'];
  /**
   * The sections that define resources of this type. Empty if such a resource does not come from a
   * section.
   */
  readonly sections: readonly SectionMatch[];
  /** If true, a service with this resource has class `data` unless configured otherwise. */
  readonly holdsData: boolean | ((section: IniSection) => boolean);
  /** The keys that are specific to this type. They are listed in docs/configuration.md. */
  readonly keys: KeyTable;
  /**
   * Parses the section, and returns a function that builds the resource for a given node. The two
   * steps are separate so that errors in the section are reported once, not for each node.
   */
  open(section: IniSection, context: SectionContext): OpenSection<Config>;
  /** The programs and files that must exist. `ha check` looks for them. */
  needs(resource: Config, files: ConfigFiles): HostNeeds;
  /** True if the resource may be up on two nodes at the same time. */
  mayStandBy(resource: Config): boolean;
  /** Returns why the resource can not run in a container, for an error message. Null if it can. */
  faultInside(resource: Config): string | null;
  /**
   * Names what the resource is on the host, such as an address, whichever service it belongs to.
   * Absent if the settings alone do not tell.
   */
  thing?(this: void, resource: Config): string;
  /** Returns the type-specific settings that must be the same on all nodes. */
  digest(resource: Config): readonly (string | number | boolean)[];
}

/**
 * A function that returns the resource with the values for one node. If the section is invalid, it
 * returns null, and the error has already been reported.
 */
export type OpenSection<Config extends AnyResource = AnyResource> = (
  options: ReadOptions,
) => ResourceDraft<Config> | null;

/**
 * The parts of a `ResourceKind` that differ between the types of resources. `defineKind` adds the
 * common parts.
 */
export interface KindParts<Config extends AnyResource, Keys extends KeyTable> {
  readonly type: Config['type'];
  readonly sections: readonly SectionMatch[];
  readonly holdsData: boolean;
  readonly keys: Keys;
  /** The actions that resources of this type support. Default: start and stop. */
  readonly actions?: readonly ActionName[];
  /** Reads the section for one node. */
  read(
    values: Values<Keys & typeof commonKeys>,
    base: ResourceBase,
    options: ReadOptions,
  ): ResourceDraft<Config> | null;
  needs(resource: Config, files: ConfigFiles): HostNeeds;
  thing?(this: void, resource: Config): string;
  digest?(resource: Config): readonly (string | number | boolean)[];
  /**
   * True if the resource may be up on two nodes at the same time. If this function is omitted, the
   * answer is false.
   */
  mayStandBy?(resource: Config): boolean;
  /**
   * Returns why the resource can not run in a container, or null if it can. Omit this function if
   * the driver needs to inspect the host: the type is then never allowed in a container.
   */
  faultInside?(resource: Config): string | null;
}

export function defineKind<Config extends AnyResource, const Keys extends KeyTable>(
  parts: KindParts<Config, Keys>,
): ResourceKind<Config> {
  // `parts.keys` is spread twice below on purpose. The first spread makes the type's own keys come
  // first. The second lets them override common keys of the same name.
  const ordered = parts.actions ?? plainActions;
  const actions = parts.mayStandBy === undefined ? ordered : [...ordered, 'startstandby' as const];
  const keys = {...parts.keys, ...commonKeys, ...actionKeysOf(actions), ...parts.keys};
  return {
    type: parts.type,
    sections: parts.sections,
    holdsData: parts.holdsData,
    keys: parts.keys,
    open(section, context) {
      const read = readSection<typeof keys>(section, keys, context);
      return (options) => {
        const here = valuesOn<typeof keys>(section.name, read, options.node);
        const place = encapsulation(here);
        const values = place.encap ? here.on(options.encapNode ?? options.node) : here;
        const own = readBase(resourceId(section.name), values, {...options, actions});
        const base = {...own, ...place};
        return parts.read(values, base, options);
      };
    },
    needs: (resource, files) => parts.needs(resource, files),
    mayStandBy: (resource) => parts.mayStandBy?.(resource) ?? false,
    faultInside: (resource) =>
      parts.faultInside === undefined
        ? `resources of type ${resource.type} work only on the host`
        : parts.faultInside(resource),
    ...(parts.thing === undefined ? {} : {thing: parts.thing}),
    digest: (resource) => parts.digest?.(resource) ?? [],
  };
}

const inherited = new Map<KeyTable, readonly string[]>();

/** The keys that a section can inherit from [DEFAULT]. */
export function inheritedKeys({keys}: ResourceKind): readonly string[] {
  const known = inherited.get(keys);
  if (known !== undefined) return known;
  const all: KeyTable = {...commonKeys, ...keys};
  const names = Object.keys(all).filter((key) => key !== 'type' && all[key]!.ownOnly !== true);
  inherited.set(keys, names);
  return names;
}
