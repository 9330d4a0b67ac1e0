// Adds the always-on host's builds to the local ones, and keeps its Git credentials current.
import { AppError } from '#shared/errors.ts'
import type { AppBuild } from '#shared/model/apps/app.ts'
import { createHostQuery } from './hostQuery.ts'
import type { Routes, RoutingDeps } from './route.ts'

export function routeApps({ link, local, hostDeploys }: RoutingDeps): Routes {
  const queryBuilds = createHostQuery<AppBuild>(link)
  return {
    alwaysOn: { appLocalReason: ({ connectionId, app }) => hostDeploys.findLocalReason(connectionId, app) },
    apps: {
      builds: async (input, context) => {
        const here = await local.apps.builds(input, context)
        const connectionId = link.remoteId(input.connectionId)
        if (connectionId === null) return here
        const there = await queryBuilds(`${connectionId} ${input.app ?? ''}`, (client) =>
          client.apps.builds({ ...input, connectionId }),
        )
        return [...here, ...there.map((build) => ({ ...build, id: -build.id }))].sort((a, b) =>
          b.at.localeCompare(a.at),
        )
      },
      buildLog: (input, context) =>
        input.build >= 0
          ? local.apps.buildLog(input, context)
          : link.call(
              input.connectionId,
              (client, connectionId) => client.apps.buildLog({ connectionId, build: -input.build }),
              context,
            ),
      saveLogin: async (input, context) => {
        const saved = await local.apps.saveLogin(input, context)
        if (link.session === null) return saved
        await link
          .use(async ({ client }) => {
            // The credentials of another account may be a colleague's.
            const logins = await client.apps.logins()
            if (logins.some(({ server, username }) => server === saved.server && username === input.username))
              await client.apps.saveLogin(input)
          }, context)
          .catch((cause: unknown) => {
            throw new AppError(
              'rpc.disconnected',
              `The credentials were saved on this computer, but not on ${link.name}.`,
              {
                hint: 'Save them again when the host responds.',
                cause,
              },
            )
          })
        for (const { localId } of link.clusters()) void hostDeploys.supply(localId)
        return saved
      },
    },
  }
}
