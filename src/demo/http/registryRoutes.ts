// POST /auth. The demo's own registry accepts any password except `wrong`. All other registries are unreachable, so that
// made-up credentials are never saved for a real registry.
import { z } from 'zod'
import { DockerApiError } from '../dockerApiError.ts'
import type { Route } from './router.ts'

const authBodySchema = z.looseObject({
  username: z.string().optional(),
  password: z.string().optional(),
  identitytoken: z.string().optional(),
  serveraddress: z.string().default('https://index.docker.io/v1/'),
})
const DEMO_REGISTRY = 'registry.example.com'

export const registryRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/auth',
    handle: async ({ body }) => {
      const { serveraddress, password } = await body(authBodySchema)
      const host = serveraddress.replace(/^https?:\/\//, '').replace(/\/.*$/, '')
      if (host !== DEMO_REGISTRY)
        throw new DockerApiError(
          500,
          `Get "https://${host}/v2/": dial tcp: lookup ${host}: no such host (the demo reaches ${DEMO_REGISTRY} only)`,
        )
      if (password === 'wrong')
        throw new DockerApiError(
          401,
          `Get "https://${host}/v2/": unauthorized: authentication required (the demo accepts any other password)`,
        )
      return { json: { Status: 'Login Succeeded', IdentityToken: '' } }
    },
  },
]
