// Saved connections and their state.
import { z } from 'zod'
import { canSeeCluster, type Access } from '../access/access.ts'
import { connectionSummary } from '../state/cluster.ts'
import {
  connection,
  type Connection,
  connectionDraft,
  connectionName,
  connectionTest,
  endpoint,
  discoveredEndpoint,
  rejectMultilineSudoPassword,
  sshHop,
  SUDO_HOP,
} from '../model/connection.ts'
import { command, query, stream, type Needs } from './defineMethod.ts'
import { scopedByHandler, stackIndependent } from './stackAccessRules.ts'

const byId = z.object({ id: z.string().min(1) })
const connectionAccess: Needs<typeof byId> = { needs: ({ id }) => ({ clusters: [id] }) }
/**
 * Only admins may call methods that use the OS user's SSH keys, or that list that user's keys or SSH hosts.
 */
const admin = { role: 'admin', clusters: 'all' } as const

/** Returns the connection as the caller sees it. For the viewer role, every connection is read-only. */
const asSeenBy = (each: Connection, { role, stacks }: Access): Connection => ({
  ...each,
  role,
  ...(stacks !== null && { stacks: [...stacks.names] }),
  readOnly: each.readOnly || role === 'viewer',
})

export const connectionsContract = {
  list: query(z.void(), z.array(connection), {
    clusters: 'none',
    show: (all, access) =>
      all.filter(({ id }) => canSeeCluster(access, id)).map((each) => asSeenBy(each, access)),
    stacks: stackIndependent,
  }),
  get: query(byId, connection, { ...connectionAccess, show: asSeenBy, stacks: stackIndependent }),
  /** Saves the connection without connecting. Use `test` first to check the host key of an SSH endpoint. */
  add: command(connectionDraft, connection, admin),
  update: command(
    byId.extend({
      name: connectionName.optional(),
      readOnly: z.boolean().optional(),
      endpoint: endpoint.optional(),
    }),
    connection,
    admin,
  ),
  remove: command(byId, z.void(), admin),
  /** Tests a saved connection (`id`) or a draft without changing anything. */
  test: command(z.union([byId, connectionDraft]), connectionTest, {
    needs: (input) => ('id' in input ? { clusters: [input.id] } : admin),
  }),
  /**
   * Like `test`, but reports why the test is waiting, if it is. The last item has the result. If the draft edits
   * the connection `editedId`, its saved secrets are used for the logins that are unchanged.
   */
  testWithProgress: stream(
    'latest',
    connectionDraft.extend({ editedId: z.string().optional() }),
    z.object({ waiting: z.string().nullable(), result: connectionTest.nullable() }),
    admin,
  ),
  connect: command(byId, z.void(), { ...connectionAccess, stacks: stackIndependent }),
  /** Connects all disconnected clusters, a few at a time. Resolves once each has been tried. */
  connectAll: command(z.void(), z.void(), { clusters: 'none', stacks: stackIndependent }),
  disconnect: command(byId, z.void(), connectionAccess),
  /**
   * Connects with the given secret after an `ssh.secretNeeded` or `ssh.passphraseNeeded` error. `hop` is 0
   * for the server itself, 1 and up for its jump hosts, and -1 for its sudo password.
   */
  provideSecret: command(
    byId
      .extend({
        secret: z.string().min(1, 'Enter the password or passphrase.'),
        hop: z.number().int().min(SUDO_HOP).optional(),
      })
      .superRefine(rejectMultilineSudoPassword),
    z.void(),
    connectionAccess,
  ),
  /**
   * Responds to the SSH login prompts of a connection in the `asking` state. Pass `answers: null` to cancel.
   */
  answer: command(
    byId.extend({ askId: z.string(), answers: z.array(z.string()).nullable() }),
    z.void(),
    connectionAccess,
  ),
  /**
   * Saves a host key that an `ssh.hostKeyUnknown` error reported. `remember` selects the known_hosts file:
   * `app` for Swarmdeck's file, or `user` for the OS user's file.
   * Fails if known_hosts has a different key for the host, or lists this key as revoked.
   */
  trustHostKey: command(
    z.object({
      host: z.string().min(1),
      port: z.number().int().min(1).max(65535),
      /** The jump host that was used to reach the host. Pass the value from the host key error. */
      gate: z.string().min(1).max(300).optional(),
      /** For example, `ssh-ed25519 AAAA…`. */
      key: z.string().regex(/^\S+ \S+$/),
      remember: z.enum(['app', 'user']),
    }),
    z.void(),
    admin,
  ),
  /** Discovers local Docker engines, Docker contexts and the hosts in ~/.ssh/config. */
  found: query(z.void(), z.array(discoveredEndpoint), admin),
  /** The user that ~/.ssh/config sets for each host. Hosts without one are omitted. */
  configuredUsers: query(
    z.object({ hosts: z.array(z.string().min(1).max(253)).max(5000) }),
    z.record(z.string(), z.string()),
    admin,
  ),
  /** The jump hosts of a saved connection, including those from ~/.ssh/config. */
  jumpHosts: query(byId, z.array(sshHop), admin),
  /** The paths of the keys in ~/.ssh, as suggestions for the key file field. */
  keyFiles: query(z.void(), z.array(z.string()), admin),
  /** Adds the demo swarm if necessary, and connects to it. */
  openDemo: command(
    z
      .object({
        nodes: z.number().int().min(1).max(3000).optional(),
        services: z.number().int().min(1).max(10_000).optional(),
      })
      .optional(),
    connection,
    admin,
  ),
  /** Every saved connection with its summary. Emits the full list on every change. */
  watch: stream('latest', z.void(), z.array(z.object({ connection, glance: connectionSummary })), {
    clusters: 'none',
    show: (all, access) =>
      all
        .filter((each) => canSeeCluster(access, each.connection.id))
        .map((each) => ({ ...each, connection: asSeenBy(each.connection, access) })),
    stacks: scopedByHandler,
  }),
}
