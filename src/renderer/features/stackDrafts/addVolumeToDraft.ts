// Adds a volume to a stack's draft when the user opens the stack editor from the Storage page.
import type { QueryClient } from '@tanstack/react-query'
import type { Client } from '#shared/contract/index.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { getPath, listOf, textOf } from '#shared/util/json.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'
import { AppError } from '#shared/errors.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { passwordVariable, volumeEntry } from '#shared/storage/shareOptions.ts'
import { escapePassword } from '#shared/storage/volumeOptions.ts'
import { starterComposeFile, findSourceFile, sourceOf, withText } from '../codeEditor/sourceEdits.ts'
import type { StackDraft } from './stackDraft.ts'
import { startingSourceQuery } from './initialStackSource.ts'
import { withMount, withVolume } from './insertVolume.ts'

export interface VolumeForFile {
  readonly name: string
  /** The volume's driver options. Any password in them is replaced with a variable. */
  readonly options: Readonly<Record<string, string>>
  /** Set this for an existing volume. Its declaration gets a `name:`, so Docker does not add the stack prefix. */
  readonly keepsName?: boolean
  readonly noCopy?: boolean
  /** The password of the network share, if known. It goes into a stack variable, not into the Compose file. */
  readonly password?: string
}

const withPassword = (source: StackSource, { password = '' }: VolumeForFile, variable: string): StackSource =>
  password === '' ? source : { ...source, env: { ...source.env, [variable]: escapePassword(password) } }
const defaultPasswordVariable = 'SHARE_PASSWORD'
/**
 * Names the variable for a network share's password. If the default, `SHARE_PASSWORD`, is taken, derives a
 * name from the volume.
 */
const choosePasswordVariable = ({ files }: StackSource, { name }: VolumeForFile): string =>
  files.some(({ text }) => text.includes(`\${${defaultPasswordVariable}}`))
    ? passwordVariable(name)
    : defaultPasswordVariable

/** Creates a draft with one service that mounts the volume. */
export function newDraftWithVolume(volume: VolumeForFile, target: string): StackDraft {
  return {
    name: '',
    source: sourceWithVolume(sourceOf(starterComposeFile), volume, { service: 'web', target }),
  }
}

/**
 * Adds the volume to an existing stack's draft, creating the draft if needed. Throws if the files cannot be read
 * or edited.
 * @param mount The service (without the stack prefix) and the container path. If null, the volume is declared
 * but not mounted.
 */
export async function draftWithVolume(
  from: {
    readonly client: Client
    readonly queries: QueryClient
    readonly connectionId: string
    readonly stack: string
    readonly existingDraft: StackDraft | null
  },
  volume: VolumeForFile,
  mount: { readonly service: string; readonly target: string } | null,
): Promise<StackDraft> {
  const { client, queries, connectionId, stack, existingDraft } = from
  const read = async (): Promise<StackDraft> => {
    const starting = await queries.fetchQuery(startingSourceQuery(client, connectionId, stack))
    return { name: stack, source: starting.source, base: starting.version }
  }
  const draft = existingDraft ?? (await read())
  return { ...draft, isUnedited: false, source: sourceWithVolume(draft.source, volume, mount) }
}

const listTargets = (source: StackSource, service: string): string[] =>
  source.compose.flatMap((path) => {
    const root = parseComposeRoot(findSourceFile(source, path)?.text ?? '')
    return listOf(getPath(root, 'services', service, 'volumes')).map((mount) =>
      cleanPath(
        typeof mount === 'string'
          ? (/:(\/[^:]*)/.exec(mount)?.[1] ?? mount)
          : textOf(getPath(mount, 'target')),
      ),
    )
  })

/** Declares the volume in the first Compose file, and mounts it in the first file that has the service. */
export function sourceWithVolume(
  source: StackSource,
  volume: VolumeForFile,
  mount: { readonly service: string; readonly target: string } | null,
): StackSource {
  const variable = choosePasswordVariable(source, volume)
  const [firstComposePath = ''] = source.compose
  const entry = volumeEntry(volume.options, volume.keepsName ? volume.name : undefined, variable)
  const declared = withVolume(findSourceFile(source, firstComposePath)?.text ?? '', volume.name, entry)
  if (declared === null)
    throw new AppError(
      'stack.fileUnchanged',
      `The volume cannot be added to ${firstComposePath} automatically.`,
      {
        hint: 'The file has a YAML error, or shares its volumes through a YAML anchor. Add the volume in the editor.',
      },
    )
  const withEntry = withPassword(withText(source, firstComposePath, declared), volume, variable)
  if (mount === null) return withEntry
  if (listTargets(source, mount.service).includes(cleanPath(mount.target)))
    throw new AppError('input.invalid', `${mount.service} already has a mount at this path.`, {
      field: 'target',
    })
  for (const path of source.compose) {
    const text = findSourceFile(withEntry, path)?.text ?? ''
    const mounted = withMount(text, mount.service, volume.name, mount.target, volume.noCopy)
    if (mounted !== null) return withText(withEntry, path, mounted)
  }
  throw new AppError('stack.fileUnchanged', `The mount cannot be added to ${mount.service} automatically.`, {
    hint: 'Clear the “Mount in service” field, then add the mount in the editor. This is necessary if the service shares its mounts through a YAML anchor or is not in the Compose files.',
  })
}
