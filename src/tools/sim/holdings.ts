/** The resources of a simulated machine, and which of them a definition names. */

import type {ClusterConfig, ResourceConfig} from '../../config/types.ts';
import {serviceName, type ResourceId, type ServiceName} from '../../base/common/ids.ts';
import {primaryRid} from '../../replica/roles.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import {heldBy, samples} from './texts/samples.ts';
import {Resource, type Behaviour} from './resource.ts';

export interface HoldingsPorts {
  readonly config: ClusterConfig;
  readonly clock: VirtualClock;
  /** The name that a service has in `config`. A renamed service keeps its resources. */
  readonly firstName: (service: ServiceName) => ServiceName;
  /** `index` is the place of the resource in its service. */
  readonly behaviour: (service: ServiceName, resource: ResourceConfig, index: number) => Behaviour;
  readonly onTruth: (service: ServiceName) => void;
}

export interface Holdings {
  readonly all: readonly Resource[];
  /** What a driver acts on if it gets this definition. */
  find(service: ServiceName, config: ResourceConfig, action?: 'start' | 'stop'): Resource;
  /** What a kill target calls that, and the way back. */
  keyOf(service: ServiceName, config: ResourceConfig): string;
  at(key: string): Resource | undefined;
  of(service: ServiceName): readonly Resource[];
  /** The names under which drivers may have been called, by a daemon with this configuration. */
  users(config: ClusterConfig): readonly ServiceName[];
  /** True if any resource of the service runs here, apart from a mere standby. */
  isActive(service: ServiceName): boolean;
  /** The things that this machine has to itself now, each with the service that started it. */
  owned(): ReadonlyMap<string, ServiceName>;
  /** The things that are up here, also as standbys. */
  up(): readonly string[];
}

/** Where nobody edits a resource, it is known by its service and its section. */
export class ByName implements Holdings {
  readonly all: Resource[] = [];
  readonly #firstName: HoldingsPorts['firstName'];
  readonly #resources = new Map<string, Resource>();
  readonly #services = new Map<ServiceName, readonly Resource[]>();

  constructor({config, clock, firstName, behaviour, onTruth}: HoldingsPorts) {
    this.#firstName = firstName;
    for (const {name, resources} of config.services) {
      const own = resources.map((one, index) => {
        const resource = new Resource(clock, behaviour(name, one, index), () => onTruth(name));
        this.#resources.set(`${name}/${one.rid}`, resource);
        return resource;
      });
      for (const {rid} of resources.filter(({part}) => part === 'instance')) {
        const instance = this.#resources.get(`${name}/${rid}`)!;
        this.#resources.get(`${name}/${primaryRid(rid)}`)!.promotes(instance);
      }
      this.#services.set(name, own);
      this.all.push(...own);
    }
  }

  find(service: ServiceName, {rid}: {readonly rid: ResourceId}): Resource {
    return this.#resources.get(`${this.#firstName(service)}/${rid}`)!;
  }

  keyOf(service: ServiceName, {rid}: ResourceConfig): string {
    return `${service}/${rid}`;
  }

  at(key: string): Resource | undefined {
    const [service = '', rid] = key.split('/');
    return this.#resources.get(`${this.#firstName(serviceName(service))}/${rid}`);
  }

  of(service: ServiceName): readonly Resource[] {
    return this.#services.get(this.#firstName(service)) ?? [];
  }

  users({services}: ClusterConfig): readonly ServiceName[] {
    return services.map(({name}) => name);
  }

  isActive(service: ServiceName): boolean {
    return this.of(service).some((resource) => resource.active && !resource.behaviour.isStandby);
  }

  owned(): ReadonlyMap<string, ServiceName> {
    return new Map();
  }

  up(): readonly string[] {
    return [];
  }
}

interface Thing {
  readonly resource: Resource;
  readonly held: string | undefined;
  /** The service that named it last, and the one that started it last. */
  user: ServiceName;
  starter: ServiceName;
  /** True if a definition has let it be up on all nodes, since its last start. */
  isStandby: boolean;
}

/** Where the files are edited, a resource is the thing that it names, whatever its section is. */
export class ByThing implements Holdings {
  readonly all: Resource[] = [];
  readonly #ports: HoldingsPorts;
  readonly #things = new Map<string, Thing>();
  /** For `SERVICE/RID`, what its last script has acted on. */
  readonly #scripts = new Map<string, Resource>();

  constructor(ports: HoldingsPorts) {
    this.#ports = ports;
  }

  find(service: ServiceName, config: ResourceConfig, action?: 'start' | 'stop'): Resource {
    const thing = this.#things.get(this.keyOf(service, config))!;
    if (action !== undefined || thing.resource.entered === null) thing.user = service;
    if (action !== undefined) this.#scripts.set(`${service}/${config.rid}`, thing.resource);
    if (action === 'start') thing.starter = service;
    if (action === 'start' || config.standby) thing.isStandby = config.standby;
    return thing.resource;
  }

  keyOf(service: ServiceName, config: ResourceConfig): string {
    const {clock, behaviour, onTruth} = this.#ports;
    const {type, part, rid} = config;
    const held = heldBy(config);
    const name = held ?? `${service} ${part === undefined ? rid : ''}`;
    const key = [type, part, name, samples.get(type)?.place?.(config)].join(' ');
    if (this.#things.has(key)) return key;
    const resource = new Resource(clock, behaviour(service, config, 0), () => onTruth(service));
    const isStandby = config.standby;
    this.#things.set(key, {resource, held, user: service, starter: service, isStandby});
    this.all.push(resource);
    if (part === 'primary') {
      resource.promotes(this.find(service, {...config, part: 'instance', standby: true}));
    }
    return key;
  }

  at(key: string): Resource | undefined {
    return this.#things.get(key)?.resource ?? this.#scripts.get(key);
  }

  of(service: ServiceName): readonly Resource[] {
    return this.#usedBy(service).map(({resource}) => resource);
  }

  users(): readonly ServiceName[] {
    return [...new Set([...this.#things.values()].map(({user}) => user))];
  }

  isActive(service: ServiceName): boolean {
    return this.#usedBy(service).some(({resource, isStandby}) => resource.active && !isStandby);
  }

  owned(): ReadonlyMap<string, ServiceName> {
    const owned = new Map<string, ServiceName>();
    for (const {resource, held, starter, isStandby} of this.#things.values()) {
      if (held !== undefined && resource.active && !isStandby) owned.set(held, starter);
    }
    return owned;
  }

  up(): readonly string[] {
    return [...this.#things.values()].flatMap(({resource, held}) =>
      resource.up ? (held ?? []) : [],
    );
  }

  #usedBy(service: ServiceName): readonly Thing[] {
    return [...this.#things.values()].filter(({user}) => user === service);
  }
}
