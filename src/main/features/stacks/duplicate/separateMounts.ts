// Gives a stack's copy its own empty storage.
import { hostPathOf, isLogFolder, isSystemPath } from '#shared/storage/classifyMount.ts'
import { cleanSource, isInFolder } from '#shared/storage/hostPaths.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { LiveMount } from '#core/compose/export/deployedObjectSchemas.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { containersOf, type CopyContext, createRenamer } from './copyContext.ts'

const FILE_NAME =
  /[^/]\.(conf|cfg|cnf|ini|ya?ml|json|toml|xml|php|js|sh|sql|sqlite3?|db|log|txt|pem|crt|key)$|\/(\.env|Caddyfile)$/
const HARMLESS_PATH = /^\/etc\/(localtime|timezone)$/

const isDataPath = (path: string): boolean =>
  !isSystemPath(path) || isLogFolder(path) || path.startsWith('/var/lib/docker/volumes/')

const findHostPath = ({ Type, Source, Target, VolumeOptions }: LiveMount): string | null =>
  hostPathOf({
    type: Type,
    source: Source,
    target: Target,
    options: VolumeOptions?.DriverConfig?.Options ?? {},
  })

export function separateMounts(context: CopyContext, copy: CopyContext['original']): void {
  const { original, name, changes, warnings } = context
  const mounts = containersOf(original).flatMap(({ Mounts }) => Mounts)
  const rename = createRenamer(
    context,
    mounts.map(({ Source }) => Source),
  )
  const writtenPaths = mounts
    .flatMap((mount) => (mount.ReadOnly ? [] : (findHostPath(mount) ?? [])))
    .filter(isDataPath)

  const separate = (mount: LiveMount): LiveMount => {
    const { Type, Target, ReadOnly, VolumeOptions } = mount
    const source = cleanSource(mount.Source)
    // The export omits the options of an anonymous volume.
    if (source === '' || !['bind', 'volume', 'cluster'].includes(Type)) return mount
    if (Type === 'bind' && !writtenPaths.some((path) => isInFolder(source, path))) {
      if (!HARMLESS_PATH.test(source))
        warnings.add(`The copy also mounts ${source} from the node${ReadOnly ? ', read-only' : ''}.`)
      return mount
    }
    if (Type === 'bind' && FILE_NAME.test(source) && FILE_NAME.test(Target)) {
      warnings.add(`Create the file ${source}.${name} on the nodes. It replaces ${source}.`)
      return { ...mount, Source: `${source}.${name}` }
    }
    const driver = VolumeOptions?.DriverConfig
    const isInMemory = driver?.Options?.['type'] === 'tmpfs'
    const hasDriver = Object.keys(driver?.Options ?? {}).length > 0 || (driver?.Name || 'local') !== 'local'
    if (Type === 'cluster' || (hasDriver && !isInMemory))
      warnings.add(
        `${rename(source)} is a local volume, unlike ${source}. To share it between nodes, give it its own path.`,
      )
    else if (stripStackPrefix(original.stack, source) === null)
      changes.add(`The empty volume ${rename(source)} replaces ${source}.`)
    return {
      Type: 'volume',
      // Docker cannot mount a subpath that does not exist, so each one becomes a volume.
      Source: rename(
        VolumeOptions?.Subpath ? `${source}-${VolumeOptions.Subpath.replace(/\W+/g, '-')}` : source,
      ),
      Target,
      ReadOnly,
      VolumeOptions: {
        NoCopy: VolumeOptions?.NoCopy,
        Labels: { [STACK_LABEL]: name },
        DriverConfig: isInMemory ? driver : null,
        Subpath: '',
      },
    }
  }
  for (const container of containersOf(copy)) container.Mounts = container.Mounts.map(separate)
}
