// Names an image on a node. A project's build is named by its stack and commit.
import { useQuery } from '@tanstack/react-query'
import { buildRepositoryOf } from '#shared/apps/localImages.ts'
import { describeBuild } from '#shared/compose/builtImages.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { ImageName, type ImageNameProps } from '#ui/ImageName.tsx'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'

interface StoredImageNameProps extends ImageNameProps {
  readonly connectionId: string
  /** The image's tags and digests. */
  readonly references: readonly string[]
}

const versionOf = (image: string): string => image.split(':').at(-1) ?? ''

export function StoredImageName({ connectionId, references, ...props }: StoredImageNameProps) {
  const [repository, name] = /([a-z0-9-]+)_build(?=[:@])/.exec(props.image) ?? []
  const services = useLiveCluster(connectionId)?.get().services
  const stack =
    name && services?.find((each) => each.stack && buildRepositoryOf(each.stack) === repository)?.stack
  const { data } = useQuery({
    ...revisionsQuery(useClient(), connectionId, stack ?? ''),
    enabled: Boolean(stack),
  })
  const versions = new Set(references.map(versionOf))
  const revision = data?.find(({ builds }) => builds?.some((each) => versions.has(versionOf(each))))
  return name === undefined ? <ImageName {...props} /> : `${stack ?? name}, ${describeBuild(revision)}`
}
