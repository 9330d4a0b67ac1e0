// Reads the builds of a translated Compose project, with their variables expanded.
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { PROJECT_KEY } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { loadFiles, type LoadedFiles } from './load/loadFiles.ts'
import { cleanPath } from './load/paths.ts'
import { splitMount } from './resolve/shortSyntax.ts'
import { optionalField, textOf } from './load/valueReader.ts'
import { at, entriesOf, itemsOf, placeOf } from './load/yamlTree.ts'

export interface ResolvedBuild {
  /** Absolute, or relative to the folder of the first Compose file. */
  readonly context: string
  /** Relative to the context. Not used if `inline` is set. */
  readonly dockerfile: string
  readonly inline?: string
  readonly target?: string
  readonly pull?: boolean
  readonly noCache?: boolean
  readonly args: Record<string, string>
  /** The targets of the project's mounts, apart from its folders. They do not affect the image. */
  readonly volumes?: readonly string[]
  /** The values of the secret variables that the arguments contain. */
  readonly hidden?: readonly string[]
  /** A secret has a `file`, or the `value` of its variable if that is set. */
  readonly secrets?: ReadonlyArray<{ readonly id: string; readonly file?: string; readonly value?: string }>
}

/** Returns the builds by service. */
export const resolveBuilds = (source: StackSource): Map<string, ResolvedBuild> =>
  readBuilds(loadFiles(source))

export function readBuilds({ trees, variables }: LoadedFiles): Map<string, ResolvedBuild> {
  const volumes = entriesOf(at(trees[0], 'services')).flatMap(({ key, value }) =>
    itemsOf(at(value, 'volumes'))
      .map((item) => cleanPath(textOf(at(item, 'target')) ?? splitMount(textOf(item) ?? '')[1] ?? ''))
      .filter((target) => target.startsWith('/') && !at(trees[0], PROJECT_KEY, 'sources', key, target)),
  )
  const builds = entriesOf(at(trees[0], PROJECT_KEY, 'builds')).map(({ key, value: build }) => {
    const read = (name: string) => textOf(at(build, name)) || undefined
    const isOn = (name: string) => /^(true|yes|y|on)$/i.test(read(name) ?? '')
    // An argument without a value takes the variable of that name. If that is unset, the Dockerfile's default applies.
    const args = itemsOf(at(build, 'args')).flatMap((item) => {
      const [name = '', written] = (textOf(item) ?? '').split(/=(.*)/s)
      if (written === undefined) variables.recordUse(name, null, placeOf(item.span))
      const value = written ?? variables.lookup(name)
      return value === undefined ? [] : [[name, value] as const]
    })
    const hidden = [...variables.referenced].flatMap((name) => {
      const value = variables.lookup(name)
      return value && mayBeSecret(name, value) && args.some(([, arg]) => arg.includes(value)) ? value : []
    })
    const secrets = itemsOf(at(build, 'secrets')).map((item) => {
      const [id = '', file, name] = ['id', 'file', 'environment'].map(
        (field) => textOf(at(item, field)) || undefined,
      )
      if (name !== undefined) variables.recordUse(name, null, placeOf(item.span))
      return { id, ...optionalField('file', file), ...optionalField('value', name && variables.lookup(name)) }
    })
    const resolved: ResolvedBuild = {
      context: read('context') ?? '.',
      dockerfile: read('dockerfile') ?? 'Dockerfile',
      ...optionalField('inline', read('inline')),
      ...optionalField('target', read('target')),
      ...(isOn('pull') && { pull: true }),
      ...(isOn('noCache') && { noCache: true }),
      args: Object.fromEntries(args),
      ...(volumes.length > 0 && { volumes: [...new Set(volumes)] }),
      ...(hidden.length > 0 && { hidden }),
      ...(secrets.length > 0 && { secrets }),
    }
    return [key, resolved] as const
  })
  return new Map(builds)
}
