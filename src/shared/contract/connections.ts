// Saved connections and their links.
import { z } from 'zod'
import { maySee, type Access } from '../access/access.ts'
import { connectionGlance } from '../model/cluster.ts'
import {
  connection,
  type Connection,
  connectionDraft,
  connectionName,
  connectionTest,
  endpoint,
  foundPlace,
  refuseLinesForSudo,
  sudoHop,
} from '../model/connection.ts'
import { command, query, stream, type Needs } from './define.ts'
import { fromOwnPicture, ofNoStack } from './forStacks.ts'

const byId = z.object({ id: z.string().min(1) })
const ofIt: Needs<typeof byId> = { needs: ({ id }) => ({ clusters: [id] }) }
/** What reaches other machines with the keys of this account, or tells of them. */
const admin = { role: 'admin', clusters: 'all' } as const

/** To whom only looks, each connection is read-only. */
const asSeenBy = (each: Connection, { role, stacks }: Access): Connection => ({
  ...each,
  role,
  ...(stacks !== null && { stacks: [...stacks.names] }),
  readOnly: each.readOnly || role === 'viewer',
})

export const connectionsContract = {
  list: query(z.void(), z.array(connection), {
    clusters: 'none',
    show: (all, access) => all.filter(({ id }) => maySee(access, id)).map((each) => asSeenBy(each, access)),
    stacks: ofNoStack,
  }),
  get: query(byId, connection, { ...ofIt, show: asSeenBy, stacks: ofNoStack }),
  /** Saves it; does not connect. The host key of an ssh endpoint may be checked first with `test`. */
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
  /** Tries a saved connection (`id`) or a draft, changes nothing; at most 10 s. */
  test: command(z.union([byId, connectionDraft]), connectionTest, {
    needs: (what) => ('id' in what ? { clusters: [what.id] } : admin),
  }),
  connect: command(byId, z.void(), { ...ofIt, stacks: ofNoStack }),
  /** All that are not connected, a few at a time; done when each has tried. */
  connectAll: command(z.void(), z.void(), { clusters: 'none', stacks: ofNoStack }),
  disconnect: command(byId, z.void(), ofIt),
  /** The password or passphrase that is missing (`ssh.secretNeeded`, `ssh.passphraseNeeded`), then connects. `hop` as in `setup`. */
  provideSecret: command(
    byId
      .extend({
        secret: z.string().min(1, 'Enter the secret.'),
        hop: z.number().int().min(sudoHop).optional(),
      })
      .superRefine(refuseLinesForSudo),
    z.void(),
    ofIt,
  ),
  /** Answers the questions of a link that is `asking`; null gives up. */
  answer: command(
    byId.extend({ askId: z.string(), answers: z.array(z.string()).nullable() }),
    z.void(),
    ofIt,
  ),
  /**
   * Remembers a host key that was shown with `ssh.hostKeyUnknown`: in the app's own known_hosts, or the user's on
   * request. Refused where known_hosts holds another key for that host, or this one as revoked.
   */
  trustHostKey: command(
    z.object({
      host: z.string().min(1),
      port: z.number().int().min(1).max(65535),
      /** The jump host behind which it was met, as the error has it. */
      gate: z.string().min(1).max(300).optional(),
      /** As in `ssh-ed25519 AAAA…`. */
      key: z.string().regex(/^\S+ \S+$/),
      remember: z.enum(['app', 'user']),
    }),
    z.void(),
    admin,
  ),
  /** Local engines, docker contexts and Hosts of ~/.ssh/config on this machine. */
  found: query(z.void(), z.array(foundPlace), admin),
  /** The logins that ~/.ssh/config names for these hosts, by host. Those for which it names none are left out. */
  configuredUsers: query(
    z.object({ hosts: z.array(z.string().min(1).max(253)).max(5000) }),
    z.record(z.string(), z.string()),
    admin,
  ),
  /** The keys in ~/.ssh, as the field of a key file takes them. */
  keyFiles: query(z.void(), z.array(z.string()), admin),
  /** Adds (once) and connects the demo swarm. */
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
  /** Every saved connection and its glance; the whole list again with each change. */
  watch: stream('latest', z.void(), z.array(z.object({ connection, glance: connectionGlance })), {
    clusters: 'none',
    show: (all, access) =>
      all
        .filter((each) => maySee(access, each.connection.id))
        .map((each) => ({ ...each, connection: asSeenBy(each.connection, access) })),
    stacks: fromOwnPicture,
  }),
}
