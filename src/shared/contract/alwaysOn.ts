// The desktop's always-on host: reached over SSH, where Swarmdeck runs as a service.
import { z } from 'zod'
import {
  alwaysOnHost,
  alwaysOnMove,
  carriedRevision,
  heartbeat,
  heartbeatInput,
  movedRule,
  relayed,
} from '../model/alwaysOn.ts'
import { endpoint } from '../model/connection.ts'
import { registrySecret, registryServer } from '../model/registry.ts'
import { command, query, stream } from './define.ts'

const admin = { role: 'admin', clusters: 'all' } as const

export const alwaysOnContract = {
  /** Null where none is chosen. Asks it whether it runs. */
  get: query(z.void(), alwaysOnHost.nullable(), admin),
  /** Reaches it first. Errors: `ssh.*`, `host.*`, `port.closed` where the service does not run. */
  attach: command(z.object({ endpoint }), alwaysOnHost, admin),
  /** What runs there goes on. */
  detach: command(z.void(), z.void(), admin),
  /** A wire to it, for pages that show it; ends when the link does. Errors: as `attach`, `host.otherVersion`; `engine.notFound` where another is chosen. */
  wire: stream('lossless', z.object({ name: z.string() }), relayed, admin),
  /** Sends one frame over that wire. Errors: `rpc.disconnected` */
  send: command(z.object({ id: z.string(), frame: z.string() }), z.void(), admin),
  /** Opens its own pages, which fit its version, in the browser of this machine. Errors: as `attach`. */
  open: command(z.void(), z.void(), admin),
  /** What moving each cluster would do. Changes nothing. Errors: as `attach`. */
  plan: query(z.void(), z.array(alwaysOnMove), admin),
  /** On the host: digests of its secret URLs, so that a move can recognize them without reading them. */
  urlDigests: query(
    z.void(),
    z.object({ channels: z.record(z.string(), z.string()), heartbeat: z.string().nullable() }),
    admin,
  ),
  /** On the host: saves a rule under its id, with its state and runs. Errors: `connection.readOnly`, `engine.conflict` */
  takeRule: command(movedRule, z.void(), admin),
  /** On the host: when the newest revision of each stack began. */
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
      revisions: z.array(carriedRevision),
    }),
    z.void(),
    admin,
  ),
  /** On the host: keeps a registry login, unless it has one for that server. */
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
