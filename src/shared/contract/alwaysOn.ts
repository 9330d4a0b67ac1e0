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
  /** Tests the connection first. Errors: `port.closed` if the service is not running; `ssh.*`; `host.*`. */
  attach: command(z.object({ endpoint }), alwaysOnHost, admin),
  /** Disconnects from the always-on host without stopping it. */
  detach: command(z.void(), z.void(), admin),
  /**
   * Opens an RPC transport through which the UI calls the always-on host. The stream ends when the connection closes.
   * Errors: same as `attach`, `host.otherVersion`, `engine.notFound` if a different host is configured.
   */
  wire: stream('lossless', z.object({ name: z.string() }), relayMessage, admin),
  /** Sends one frame over the transport that `wire` opened. Errors: `rpc.disconnected` */
  send: command(z.object({ id: z.string(), frame: z.string() }), z.void(), admin),
  /** Opens the web UI that the always-on host serves in the local browser. Errors: same as `attach`. */
  open: command(z.void(), z.void(), admin),
  /** Previews moving each cluster to the host. Errors: same as `attach`. */
  plan: query(z.void(), z.array(alwaysOnMove), admin),
  /** Called on the always-on host. Returns hashes of its webhook and heartbeat URLs, because the URLs are secrets. */
  urlDigests: query(
    z.void(),
    z.object({ channels: z.record(z.string(), z.string()), heartbeat: z.string().nullable() }),
    admin,
  ),
  /**
   * Called on the always-on host. Imports a rule with its ID, state and run history.
   * Errors: `connection.readOnly`, `engine.conflict`
   */
  takeRule: command(movedRule, z.void(), admin),
  /** Called on the always-on host. Returns the start time of each stack's latest revision. */
  newestRevisions: query(
    z.object({ swarmId: z.string() }),
    z.array(z.object({ stack: z.string(), at: z.string() })),
    admin,
  ),
  /**
   * Called on the always-on host. Imports revisions, oldest first. Skips a revision if the stack already has that
   * revision or a newer one.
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
  /** Called on the always-on host. Imports registry credentials, unless credentials for that server already exist. */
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
  /** Sends one request now. Errors: `engine.notFound` if no URL is set, `alert.undelivered` */
  test: command(z.void(), heartbeat, admin),
}
