// The desktop app's always-on host: a server that runs Swarmdeck as a service and is reached over SSH.
import { z } from 'zod'
import {
  alwaysOnHost,
  alwaysOnMove,
  transferredRevision,
  heartbeat,
  heartbeatInput,
  movedRule,
  relayMessage,
} from '../model/alwaysOn.ts'
import { endpoint } from '../model/connection.ts'
import { registrySecret, registryServer } from '../model/registry.ts'
import { command, query, stream } from './define.ts'

const admin = { role: 'admin', clusters: 'all' } as const

export const alwaysOnContract = {
  /** Also checks whether the host is running. Null if no host is configured. */
  get: query(z.void(), alwaysOnHost.nullable(), admin),
  /** Tests the connection first. Errors: `ssh.*`, `host.*`, `port.closed` if the service is not running. */
  attach: command(z.object({ endpoint }), alwaysOnHost, admin),
  /** The host keeps running. */
  detach: command(z.void(), z.void(), admin),
  /**
   * Opens a transport to the host for the pages that display it. Ends when the connection closes.
   * Errors: same as `attach`, `host.otherVersion`, `engine.notFound` if a different host is configured.
   */
  wire: stream('lossless', z.object({ name: z.string() }), relayMessage, admin),
  /** Sends one frame over that transport. Errors: `rpc.disconnected` */
  send: command(z.object({ id: z.string(), frame: z.string() }), z.void(), admin),
  /** Opens the host's own UI, which matches its version, in the local browser. Errors: same as `attach`. */
  open: command(z.void(), z.void(), admin),
  /** Previews moving each cluster to the host. Errors: same as `attach`. */
  plan: query(z.void(), z.array(alwaysOnMove), admin),
  /** On the host: digests of its secret URLs, so that a move can recognize them without reading them. */
  urlDigests: query(
    z.void(),
    z.object({ channels: z.record(z.string(), z.string()), heartbeat: z.string().nullable() }),
    admin,
  ),
  /** On the host: saves a rule under its id, with its state and runs. Errors: `connection.readOnly`, `engine.conflict` */
  takeRule: command(movedRule, z.void(), admin),
  /** On the host: the start time of each stack's latest revision. */
  newestRevisions: query(
    z.object({ swarmId: z.string() }),
    z.array(z.object({ stack: z.string(), at: z.string() })),
    admin,
  ),
  /** On the host: appends revisions, oldest first, unless their stack has them or a newer one. */
  takeRevisions: command(
    z.object({
      connectionId: z.string().min(1),
      swarmId: z.string().min(1),
      revisions: z.array(transferredRevision),
    }),
    z.void(),
    admin,
  ),
  /** On the host: saves registry credentials, unless it already has some for that server. */
  takeRegistryLogin: command(
    z.object({ server: registryServer, username: z.string().max(256), secret: registrySecret }),
    z.void(),
    admin,
  ),
}

export const heartbeatContract = {
  /** Null if none is set. */
  get: query(z.void(), heartbeat.nullable(), admin),
  /** Replaces the URL. The first request follows within a few seconds. */
  set: command(heartbeatInput, heartbeat, admin),
  remove: command(z.void(), z.void(), admin),
  /** Sends one request now. Errors: `engine.notFound` if none is set, `alert.undelivered` */
  test: command(z.void(), heartbeat, admin),
}
