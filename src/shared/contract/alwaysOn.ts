// The desktop app's always-on host: a server that runs Swarmdeck as a service and is reached over SSH.
import { z } from 'zod'
import {
  alwaysOnHost,
  alwaysOnMove,
  transferredRevision,
  heartbeat,
  heartbeatInput,
  hostTaskResult,
  installPlan,
  installTarget,
  movedRule,
} from '../state/alwaysOn.ts'
import { endpoint } from '../model/connection.ts'
import { registrySecret, registryServer } from '../model/containers/registry.ts'
import { command, query, stream } from './defineMethod.ts'
import { consequence, operationStep } from '../state/operation.ts'
import { clusterHost } from '../state/clusterHost.ts'
import { stackIndependent } from './stackAccessRules.ts'

const admin = { role: 'admin', clusters: 'all' } as const

export const alwaysOnContract = {
  /** The host's status for a cluster, or its own status. It is always `none` outside the desktop window. */
  status: stream('latest', z.object({ connectionId: z.string().optional() }), clusterHost, {
    clusters: 'none',
    stacks: stackIndependent,
  }),
  /**
   * Returns the always-on host after checking whether it is running. Returns null if no host is configured.
   */
  get: query(z.void(), alwaysOnHost.nullable(), admin),
  /**
   * Tests the connection to a server, then saves the server as the always-on host.
   * Throws AppError `port.closed` if the Swarmdeck service is not running there. `ssh.*` and `host.*`
   * errors are rethrown.
   */
  attach: command(z.object({ endpoint }), alwaysOnHost, admin),
  /** Disconnects from the always-on host without stopping it. */
  detach: command(z.void(), z.void(), admin),
  planForget: query(z.void(), z.object({ ruleCount: z.number(), consequences: z.array(consequence) }), admin),
  /**
   * Returns the host's rules to this computer, and stops the host from running them, even if it is down now.
   * `isPending` is true if stopping the host still needs this computer.
   */
  forget: command(z.void(), z.object({ isPending: z.boolean() }), admin),
  /** Lists the nodes that could become the always-on host, with each cluster's best node first. */
  servers: query(
    z.void(),
    z.array(
      z.object({ connectionId: z.string(), cluster: z.string(), nodeId: z.string(), hostname: z.string() }),
    ),
    admin,
  ),
  /** Checks a server without changing it. Throws if it is unsupported or lacks disk space. */
  planInstall: query(z.object({ target: installTarget }), installPlan, admin),
  /**
   * Installs this build as a service, and saves the server as the always-on host. It moves no rules. Like `update` and
   * `uninstall`, it continues if the caller goes away, and can be run again after an interruption.
   */
  install: command(z.object({ target: installTarget }), hostTaskResult, admin),
  /** Replaces the host's build with this one. If it does not start, restores the previous build and data, and throws. */
  update: command(z.void(), hostTaskResult, admin),
  /** Brings the host's rules back, revokes its SSH key and removes the service. */
  uninstall: command(z.void(), hostTaskResult, admin),
  /** The steps of the running install, update or uninstall, or of the last one. */
  progress: stream('latest', z.void(), z.array(operationStep), admin),
  /** Stops the running install, update or uninstall at the next safe point. */
  stop: command(z.void(), z.void(), admin),
  /** Opens the always-on host's web UI in the local browser. Throws the same errors as `attach`. */
  open: command(z.void(), z.void(), admin),
  /**
   * Lists, for each cluster, what would be moved to the always-on host. Throws the same errors as `attach`.
   */
  plan: query(z.void(), z.array(alwaysOnMove), admin),
  /**
   * Called on the always-on host. Returns hashes of its channels and heartbeat URL, so that the desktop app
   * can tell which are already there. The URLs themselves are secret.
   */
  urlDigests: query(
    z.void(),
    z.object({ channels: z.record(z.string(), z.string()), heartbeat: z.string().nullable() }),
    admin,
  ),
  /**
   * Called on the always-on host. Imports an automation rule with its ID, state and run history. Can fail
   * with error code `connection.readOnly` or `engine.conflict`.
   */
  takeRule: command(movedRule, z.void(), admin),
  /** Called on the always-on host. Returns the start time of each stack's latest revision that is not from a record. */
  newestRevisions: query(
    z.object({ swarmId: z.string() }),
    z.array(z.object({ stack: z.string(), at: z.string() })),
    admin,
  ),
  /**
   * Called on the always-on host. Imports revisions, oldest first. Skips a revision if the stack already has that
   * revision or a newer one, but completes a revision that came from a record in the swarm.
   */
  takeRevisions: command(
    z.object({
      connectionId: z.string().min(1),
      swarmId: z.string().min(1),
      revisions: z.array(transferredRevision),
    }),
    z.void(),
    admin,
  ),
  /** Returns why this computer deploys an app's new commits, or null if the host does. */
  appLocalReason: query(
    z.object({ connectionId: z.string(), app: z.string() }),
    z.string().nullable(),
    admin,
  ),
  /** Called on the always-on host. Imports an app's build secrets. Without `replace`, only adds missing ones. */
  takeBuildSecrets: command(
    z.object({
      connectionId: z.string().min(1),
      app: z.string().min(1),
      values: z.record(z.string(), z.string()),
      replace: z.boolean(),
    }),
    z.void(),
    admin,
  ),
  /** Called on the always-on host. Imports registry credentials, but never overwrites existing ones. */
  takeRegistryLogin: command(
    z.object({ server: registryServer, username: z.string().max(256), secret: registrySecret }),
    z.void(),
    admin,
  ),
}

export const heartbeatContract = {
  /** Null if no heartbeat URL is set. */
  get: query(z.void(), heartbeat.nullable(), admin),
  /** Sets the heartbeat URL. The first heartbeat is sent within a few seconds. */
  set: command(heartbeatInput, heartbeat, admin),
  remove: command(z.void(), z.void(), admin),
  /**
   * Sends one heartbeat now. Throws AppError `engine.notFound` if no URL is set, and
   * `alert.undelivered` if the request fails.
   */
  test: command(z.void(), heartbeat, admin),
}
