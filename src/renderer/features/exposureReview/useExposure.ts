import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { exposureQuery } from '#api/queries.ts'

type Change = { readonly verb: 'dismiss' | 'restore'; readonly finding: string } | { readonly verb: 'check' }

export function useExposure(enabled = true) {
  const client = useClient()
  const cache = useQueryClient()
  const connectionId = useClusterSelect(({ connection }) => connection.id)
  const serviceCount = useClusterSelect(({ services }) => services.length)
  const options = exposureQuery(client, connectionId, serviceCount)
  const review = useQuery({ ...options, enabled })
  const change = useMutation({
    mutationFn: (request: Change) =>
      request.verb === 'check'
        ? client.exposure.check({ connectionId })
        : client.exposure[request.verb]({ connectionId, finding: request.finding }),
    onSettled: () => cache.invalidateQueries({ queryKey: options.queryKey }),
  })
  return { connectionId, review, change }
}

export type ExposureState = ReturnType<typeof useExposure>
