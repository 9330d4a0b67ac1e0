import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { serviceInspectQuery } from '#api/queries.ts'
import { serviceSpecRecord } from '#api/serviceSpecSchema.ts'

/** An app's environment as `NAME=value` entries, or null while loading. */
export function useEnvironmentVariables(serviceId: string): readonly string[] | null {
  const { data } = useQuery(serviceInspectQuery(useClient(), useConnectionId(), serviceId))
  return data === undefined
    ? null
    : (serviceSpecRecord.parse(data).Spec?.TaskTemplate?.ContainerSpec?.Env ?? [])
}
