// Registry credentials from two sources: Swarmdeck's own store and the local Docker CLI.
import { z } from 'zod'
import { registryLogin, registryServer } from '../model/containers/registry.ts'
import { command, query } from './defineMethod.ts'

const secret = z.string().min(1, 'Enter the password or token.').max(16_384)

export const registriesContract = {
  list: query(z.void(), z.array(registryLogin), { clusters: 'none' }),
  /**
   * Verifies the credentials and stores them encrypted. The check runs on the cluster (POST /auth), so that
   * it uses the same proxies, CAs and network as image pulls.
   * Can throw AppError `registry.refused`, `registry.unreachable`, or a connection error.
   */
  logIn: command(
    z.object({
      connectionId: z.string().min(1),
      server: registryServer,
      username: z.string().trim().min(1, 'Enter the username.').max(256),
      password: secret,
    }),
    registryLogin,
    { clusters: 'all' },
  ),
  /** Verifies a registry's current credentials through the cluster. Throws the same errors as `logIn`. */
  test: command(
    z.object({ connectionId: z.string().min(1), server: registryServer }),
    z.object({ detail: z.string() }),
  ),
  /**
   * Deletes credentials that are saved in Swarmdeck. Throws AppError `engine.notFound` if there are none for this
   * server.
   */
  logOut: command(z.object({ server: registryServer }), z.void()),
}
