// The secrets and configs that Swarmdeck creates for Traefik. A rotation renames them, so a label marks them, and
// their path in the container says what they hold.
import { AppError } from '#shared/errors.ts'
import type { ObjectKind, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { PROXY_FILE_LABEL } from '#shared/network/proxyService.ts'
import { fileSetting, type ServiceChange } from '#shared/services/serviceChange.ts'
import { readSpecFiles, withSetting } from '#shared/services/serviceSettings.ts'
import { nextVersionName } from '#shared/swarm/secretAndConfigVersions.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { deleteObject, postObject, versionOfLabel } from '../../secrets/index.ts'
import { loadSpecNames, updateServiceSpec } from '../../services/index.ts'

const KINDS = ['secret', 'config'] as const

export interface ProxyFile {
  readonly kind: ObjectKind
  readonly name: string
  readonly target: string
  readonly text: string
  readonly labels?: Readonly<Record<string, string>>
}

export interface FileChange {
  readonly purpose: 'dns' | 'certificate'
  readonly added: readonly ProxyFile[]
  /** The paths to unmount. */
  readonly removed: readonly string[]
}

const listAll = async (engine: Engine, signal: AbortSignal): Promise<SwarmObject[]> =>
  (await Promise.all(KINDS.map((kind) => listObjects(engine, kind, signal)))).flat()

export const originOf = ({ labels, name }: SwarmObject): string => labels[versionOfLabel] ?? name

/** Adds a version to each name that is taken, because Docker cannot change a secret's value. */
export async function withFreeNames(engine: Engine, files: readonly ProxyFile[], signal: AbortSignal) {
  const objects = files.length === 0 ? [] : await listAll(engine, signal)
  const taken = objects.flatMap((each) => [each.name, originOf(each)])
  return files.map((file) =>
    taken.includes(file.name) ? { ...file, name: nextVersionName(file.name, taken) } : file,
  )
}

const listReplaced = (spec: RawSpec, kind: ObjectKind, { added, removed }: FileChange) =>
  readSpecFiles(spec, `${kind}s`).filter(
    ({ target }) => removed.includes(target) || added.some((file) => file.target === target),
  )

/** @param spec null for a new service */
export const toFileSettings = (spec: RawSpec | null, change: FileChange): ServiceChange[] =>
  KINDS.flatMap((kind) => {
    const replaced = spec === null ? [] : listReplaced(spec, kind, change).map(({ target }) => target)
    const added = change.added.filter((file) => file.kind === kind).map((file) => fileSetting.parse(file))
    if (replaced.length + added.length === 0) return []
    const kept = readSpecFiles(spec ?? {}, `${kind}s`).filter(({ target }) => !replaced.includes(target))
    return { field: `${kind}s` as const, to: [...kept, ...added] }
  })

export const toCreateCommands = ({ purpose, added }: FileChange): string[] =>
  added.map(({ kind, name }) =>
    shellLine(['docker', kind, 'create', '--label', `${PROXY_FILE_LABEL}=${purpose}`, name, '-']),
  )

export const toFileFlags = (spec: RawSpec, change: FileChange): string[] => [
  ...KINDS.flatMap((kind) => listReplaced(spec, kind, change).flatMap(({ name }) => [`--${kind}-rm`, name])),
  ...change.added.flatMap(({ kind, name, target }) => [`--${kind}-add`, `source=${name},target=${target}`]),
]

/** Creates the new files for `mount`, and removes them again if it fails. */
export async function withNewFiles<Result>(
  engine: Engine,
  { purpose, added }: FileChange,
  mount: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  const created: Array<Pick<SwarmObject, 'kind' | 'id' | 'name'>> = []
  try {
    for (const { kind, name, text, labels: own } of added) {
      const labels = { ...own, [PROXY_FILE_LABEL]: purpose }
      const object = { name, labels, template: false, bytes: Buffer.from(text) }
      created.push({ kind, name, id: await postObject(engine, kind, object, signal) })
    }
    return await mount()
  } catch (error) {
    // Docker refuses this if it applied the update after all. The next change removes any leftover.
    await Promise.allSettled(created.map((each) => deleteObject(engine, each.kind, each, signal)))
    throw error
  }
}

/** Applies the files and `edit` in one update. */
export function updateProxy(
  engine: Engine,
  serviceId: string,
  change: FileChange,
  edit: (spec: RawSpec) => readonly ServiceChange[],
  signal: AbortSignal,
) {
  const apply = async ({ Spec: spec }: { readonly Spec: RawSpec }): Promise<RawSpec> => {
    const settings = [...toFileSettings(spec, change), ...edit(spec)]
    const names = await loadSpecNames(engine, settings, signal)
    return rawSpec.parse(
      settings.reduce<Record<string, unknown>>((each, one) => withSetting(each, one, names), spec),
    )
  }
  return withNewFiles(engine, change, () => updateServiceSpec(engine, serviceId, { apply }, signal), signal)
}

/** Also removes what an interrupted change left. The old version of a rotated file stays, for its undo. */
export async function removeUnusedFiles(engine: Engine, purpose: FileChange['purpose'], signal: AbortSignal) {
  const files = (await listAll(engine, signal)).filter(({ labels }) => labels[PROXY_FILE_LABEL] === purpose)
  const used = new Set(files.filter(({ users }) => users.length > 0).map(originOf))
  for (const file of files.filter((each) => !used.has(originOf(each))))
    await deleteObject(engine, file.kind, file, signal).catch((error: unknown) => {
      if (!isNotFound(error) && !(error instanceof AppError && error.code === 'object.inUse')) throw error
    })
}
