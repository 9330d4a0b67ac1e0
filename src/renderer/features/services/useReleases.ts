import { useQuery } from '@tanstack/react-query'
import { isBuiltImage } from '#shared/apps/localImages.ts'
import { listAppReleases, type Release } from '#shared/compose/builtImages.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'

/** Returns the releases that name the commits of a service's built images. */
export function useReleases(connectionId: string, service: Service | undefined): readonly Release[] {
  const { stack = null, image = '', labels = {} } = service ?? {}
  const enabled = stack !== null && isBuiltImage(image)
  const { data } = useQuery({ ...revisionsQuery(useClient(), connectionId, stack ?? ''), enabled })
  return data ?? listAppReleases(labels)
}
