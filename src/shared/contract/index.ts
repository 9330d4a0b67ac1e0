// Declares every API method of Swarmdeck. The client types, handler types, runtime validation and REST API
// are derived from these declarations.
import type { Access } from '../access/access.ts'
import { actionsContract } from './actions.ts'
import { alertsContract } from './alerts.ts'
import { alwaysOnContract, heartbeatContract } from './alwaysOn.ts'
import { appContract } from './app.ts'
import { appsContract } from './apps.ts'
import { automationContract } from './automation.ts'
import { backupsContract } from './backups.ts'
import { buildsContract } from './builds.ts'
import { clusterContract } from './cluster.ts'
import { configsContract } from './configs.ts'
import { connectionsContract } from './connections.ts'
import { draftsContract } from './drafts.ts'
import { exposureContract } from './exposure.ts'
import { filesContract } from './files.ts'
import { forwardsContract } from './forwards.ts'
import type { Contract, InputOf, Method, OutputOf, ParsedInputOf } from './defineMethod.ts'
import { imagesContract } from './images.ts'
import { logsContract } from './logs.ts'
import { metricsContract } from './metrics.ts'
import { networksContract } from './networks.ts'
import { nodesContract } from './nodes.ts'
import { nodeUpdatesContract } from './nodeUpdates.ts'
import { peopleContract } from './people.ts'
import { previewsContract, webhooksContract } from './previews.ts'
import { rebuildContract } from './rebuild.ts'
import { registriesContract } from './registries.ts'
import { secretsContract } from './secrets.ts'
import { servicesContract } from './services.ts'
import { setupContract } from './setup.ts'
import { sitesContract } from './sites.ts'
import { stacksContract } from './stacks.ts'
import { standaloneContract } from './standalone.ts'
import { swarmContract } from './swarm.ts'
import { tasksContract } from './tasks.ts'
import { templatesContract } from './templates.ts'
import { terminalsContract } from './terminals.ts'
import { volumesContract } from './volumes.ts'
import { problemsContract } from './problems.ts'

export const contract = {
  app: appContract,
  connections: connectionsContract,
  cluster: clusterContract,
  exposure: exposureContract,
  nodes: nodesContract,
  nodeUpdates: nodeUpdatesContract,
  services: servicesContract,
  tasks: tasksContract,
  files: filesContract,
  stacks: stacksContract,
  templates: templatesContract,
  drafts: draftsContract,
  builds: buildsContract,
  apps: appsContract,
  sites: sitesContract,
  previews: previewsContract,
  webhooks: webhooksContract,
  standalone: standaloneContract,
  secrets: secretsContract,
  configs: configsContract,
  networks: networksContract,
  registries: registriesContract,
  logs: logsContract,
  metrics: metricsContract,
  actions: actionsContract,
  alerts: alertsContract,
  problems: problemsContract,
  automation: automationContract,
  backups: backupsContract,
  rebuild: rebuildContract,
  swarm: swarmContract,
  terminals: terminalsContract,
  forwards: forwardsContract,
  volumes: volumesContract,
  images: imagesContract,
  setup: setupContract,
  people: peopleContract,
  alwaysOn: alwaysOnContract,
  heartbeat: heartbeatContract,
} satisfies Contract

export type AppContract = typeof contract

export interface CallOptions {
  readonly signal?: AbortSignal
}

/** The typed client. Queries and commands return promises, and streams return async iterables. */
export type Client<C extends Contract = AppContract> = {
  readonly [D in keyof C]: {
    readonly [N in keyof C[D]]: C[D][N] extends Method
      ? C[D][N]['kind'] extends 'stream'
        ? (input: InputOf<C[D][N]>, options?: CallOptions) => AsyncIterable<OutputOf<C[D][N]>>
        : (input: InputOf<C[D][N]>, options?: CallOptions) => Promise<OutputOf<C[D][N]>>
      : never
  }
}

/** The caller's identity. The backend determines it, and never takes it from the method's input. */
export interface Caller {
  readonly via: 'desktop' | 'browser' | 'rest'
  readonly user: string
  /** The permissions of a named token. If omitted, the caller has full access. */
  readonly access?: Access
  /** Set if an automation rule is the caller. */
  readonly ruleId?: string
  /** Set if the rule retries a backup. Data that it has backed up since this time is not copied again. */
  readonly retryingSince?: string
  /** The name in a stack's history. The default is the token's name, or else `user@computer`. */
  readonly author?: string
  /** The commit that a pipeline is running for. */
  readonly commit?: string
}

/** `signal` aborts when the caller cancels or disconnects. */
export interface HandlerContext {
  readonly signal: AbortSignal
  readonly caller: Caller
}

/**
 * The source of a stream with `delivery: 'coalesced'`. `merge` combines two items that are waiting to be
 * sent.
 */
export interface CoalescedSource<T> extends AsyncIterable<T> {
  merge(older: T, newer: T): T
  /** Splits a large item, so that sending it does not delay other messages. */
  split?(item: T): readonly [first: T, rest: T | null]
}

type StreamSource<M extends Method, T> = M extends { readonly delivery: 'coalesced' }
  ? CoalescedSource<T>
  : AsyncIterable<T>

/** One handler per method. A missing handler is a compile error. */
export type Handlers<C extends Contract = AppContract> = {
  readonly [D in keyof C]: {
    readonly [N in keyof C[D]]: C[D][N] extends Method
      ? C[D][N]['kind'] extends 'stream'
        ? (input: ParsedInputOf<C[D][N]>, context: HandlerContext) => StreamSource<C[D][N], OutputOf<C[D][N]>>
        : (input: ParsedInputOf<C[D][N]>, context: HandlerContext) => Promise<OutputOf<C[D][N]>>
      : never
  }
}
