// Collects the names that the editor's autocomplete suggests, from the stack's files and from the cluster.
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { StackCheck } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { objectNamesQuery, volumeNamesQuery } from '#api/queries.ts'
import { shareProfilesQuery } from '../../storage/shareQueries.ts'
import type { CompletionNames } from '../../codeEditor/composeLanguageSupport.ts'
import { useStacksBlock } from '#api/useStackScope.ts'

export function useCompletionNames(check: StackCheck | null): CompletionNames {
  const connectionId = useConnectionId()
  const client = useClient()
  const networks = useClusterSelect((state) => state.networks)
  const services = useClusterSelect((state) => state.services)
  const nodes = useClusterSelect((state) => state.nodes)
  const shares = useQuery({
    ...shareProfilesQuery(client, connectionId),
    enabled: useStacksBlock() === null,
  }).data
  const { data: objectNames } = useQuery(objectNamesQuery(client, connectionId))
  const { data: volumes } = useQuery(volumeNamesQuery(client, connectionId))
  return useMemo(
    () => ({
      services: check?.services.map((service) => service.name) ?? [],
      networks: check?.networks ?? [],
      volumes: check?.volumes ?? [],
      secrets: check?.secrets ?? [],
      configs: check?.configs ?? [],
      variables: check?.variables.map((variable) => variable.name) ?? [],
      profiles: check?.profiles ?? [],
      live: {
        networks: networks.filter((each) => each.scope === 'swarm').map((each) => each.name),
        secrets: objectNames?.secrets ?? [],
        configs: objectNames?.configs ?? [],
        volumes: volumes ?? [],
        images: rankImages(services.map(({ image }) => image)),
        nodes,
        shares: shares ?? [],
      },
    }),
    [check, networks, objectNames, volumes, services, nodes, shares],
  )
}

/** Returns the distinct image names without digests, most used first. */
function rankImages(images: readonly string[]): readonly string[] {
  const counts = new Map<string, number>()
  for (const image of images) {
    const [name = ''] = image.split('@')
    if (name !== '') counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return [...counts].toSorted(([a, m], [b, n]) => n - m || (a < b ? -1 : 1)).map(([name]) => name)
}
