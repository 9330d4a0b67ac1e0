// Keeps requests for the demo away from real servers and saved shares. The window guards the requests that name no
// cluster, in `protectSharedSettings.ts`.
import { DEMO_SHARE } from '../demo/tour.ts'
import type { Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { DEMO_IS_OFFLINE } from '#shared/swarm/demoNode.ts'
import type { Core } from '#core/core.ts'

export function isolateDemo({ isIsolatedDemo }: Core, handlers: Handlers): Handlers {
  const refuse =
    <Input extends { readonly connectionId?: string | undefined } | undefined, Context, Result>(
      handler: (input: Input, context: Context) => Promise<Result>,
    ) =>
    async (input: Input, context: Context): Promise<Result> => {
      if (!isIsolatedDemo(input?.connectionId)) return handler(input, context)
      throw new AppError('connection.readOnly', `${DEMO_IS_OFFLINE}.`, {
        hint: 'Use one of your own clusters.',
      })
    }
  const { nodes, registries, setup, volumes } = handlers
  return {
    ...handlers,
    nodes: { ...nodes, setLink: refuse(nodes.setLink) },
    registries: { ...registries, logIn: refuse(registries.logIn), test: refuse(registries.test) },
    setup: { ...setup, create: refuse(setup.create) },
    volumes: {
      ...volumes,
      profiles: async (input, context) =>
        isIsolatedDemo(input?.connectionId)
          ? [{ id: 'demo', name: 'Demo NAS', share: DEMO_SHARE, password: 'none' }]
          : volumes.profiles(input, context),
    },
  }
}
