// Actions on secrets and configs. Their contents are passed on stdin, never on a command line.
import { z } from 'zod'
import { labels } from '../model/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { parts, stackLabel } from '../access/stackParts.ts'
import { type ActionWords, acceptDataLoss, describeAction, on, reference } from './describe.ts'
import { objectName, pairs } from './objectName.ts'

/** The contents of a secret or config. The backend creates `generated` values. `hidden` marks a masked value. */
export const objectData = z.discriminatedUnion('from', [
  z.object({ from: z.literal('text'), text: z.string().max(1_024_000) }),
  z.object({ from: z.literal('base64'), text: z.base64('Enter valid base64.').max(1_400_000) }),
  z.object({
    from: z.literal('generated'),
    length: z.number().int().min(8).max(1024).default(32),
    alphabet: z.enum(['letters', 'hex', 'printable']).default('letters'),
  }),
  /** An existing version, used to finish an interrupted rotation or to revert one. */
  z.object({ from: z.literal('version'), name: reference }),
  z.object({ from: z.literal('hidden') }),
])
export type ObjectData = z.infer<typeof objectData>

const made = {
  name: objectName,
  labels: labels.default({}),
  data: objectData,
  /** Uses the `golang` template driver, which expands Go templates in the value for each task. */
  template: z.boolean().default(false),
}
const rotated = {
  /** The new version. Every service that uses the object switches to it, keeping its target in the container. */
  data: objectData,
  /** The number of old versions to keep. Older versions are removed if they are unused. */
  keep: z.number().int().min(0).max(50).default(1),
  acceptDataLoss,
}
const named = z.array(reference).min(1).max(500)

/** The name of an existing version is not sensitive. */
const withoutData = <Wish extends { readonly data: ObjectData }>(wish: Wish): Wish =>
  wish.data.from === 'version' ? wish : { ...wish, data: { from: 'hidden' } }

const stackIn = ({ [stackLabel]: stack }: Readonly<Record<string, string>>) =>
  stack === undefined ? [] : parts('stack', stack)

type Kind = 'secret' | 'config'

const created = (kind: Kind, name: string): ActionWords =>
  on(kind)(name, `Creating ${name}`, `create the ${kind}`)
const createLine = (
  kind: Kind,
  wish: { name: string; labels: Record<string, string>; template: boolean; driver?: string | undefined },
): string[] => {
  const driver = wish.driver ? ['--driver', wish.driver] : []
  return [
    shellLine([
      'docker',
      kind,
      'create',
      ...pairs('--label', wish.labels),
      ...driver,
      ...(wish.template ? ['--template-driver', 'golang'] : []),
      wish.name,
      ...(driver.length > 0 ? [] : ['-']),
    ]),
  ]
}

const rotating = (kind: Kind, name: string): ActionWords =>
  on(kind)(name, `Rotating ${name}`, 'create a new version and switch every service to it')
/** Uses placeholders, because only the preview knows the services and the new name. */
const rotationLines = (kind: Kind, name: string): string[] => [
  shellLine(['docker', kind, 'create', `${name}_new`, '-']),
  `docker service update --${kind}-rm ${name} --${kind}-add source=${name}_new,target=… SERVICE`,
]

const labelled = (kind: Kind, name: string): ActionWords =>
  on(kind)(name, `Labeling ${name}`, 'change its labels')
/** The Docker CLI has no equivalent of POST /secrets/{id}/update. */
const noCommand = (): string[] => []

const removed = (kind: Kind, names: readonly string[]): ActionWords => {
  const what = names.length === 1 ? (names[0] ?? `${kind}s`) : `${names.length} ${kind}s`
  return on(kind)(what, `Removing ${what}`, 'remove')
}

export const createSecret = describeAction(
  z.object({ kind: z.literal('secret.create'), ...made, driver: z.string().trim().min(1).optional() }),
  {
    verb: () => 'Create',
    words: ({ name }) => created('secret', name),
    commands: (wish) => createLine('secret', wish),
    withoutSecrets: withoutData,
  },
)
export const rotateSecret = describeAction(
  z.object({ kind: z.literal('secret.rotate'), secret: reference, ...rotated }),
  {
    parts: ({ secret, data }) => parts('secret', secret, ...(data.from === 'version' ? [data.name] : [])),
    verb: () => 'Rotate',
    words: ({ secret }) => rotating('secret', secret),
    commands: ({ secret }) => rotationLines('secret', secret),
    withoutSecrets: withoutData,
  },
)
export const labelSecret = describeAction(
  z.object({ kind: z.literal('secret.labels'), secret: reference, labels, from: labels.optional() }),
  {
    parts: (wish) => [...parts('secret', wish.secret), ...stackIn(wish.labels)],
    verb: () => 'Change labels of',
    words: ({ secret }) => labelled('secret', secret),
    commands: noCommand,
  },
)
export const removeSecrets = describeAction(z.object({ kind: z.literal('secret.remove'), secrets: named }), {
  parts: ({ secrets }) => parts('secret', ...secrets),
  verb: () => 'Remove',
  words: ({ secrets }) => removed('secret', secrets),
  commands: ({ secrets }) => [shellLine(['docker', 'secret', 'rm', ...secrets])],
})

export const createConfig = describeAction(z.object({ kind: z.literal('config.create'), ...made }), {
  verb: () => 'Create',
  words: ({ name }) => created('config', name),
  commands: (wish) => createLine('config', wish),
  withoutSecrets: withoutData,
})
export const rotateConfig = describeAction(
  z.object({ kind: z.literal('config.rotate'), config: reference, ...rotated }),
  {
    parts: ({ config, data }) => parts('config', config, ...(data.from === 'version' ? [data.name] : [])),
    verb: () => 'Rotate',
    words: ({ config }) => rotating('config', config),
    commands: ({ config }) => rotationLines('config', config),
    withoutSecrets: withoutData,
  },
)
export const labelConfig = describeAction(
  z.object({ kind: z.literal('config.labels'), config: reference, labels, from: labels.optional() }),
  {
    parts: (wish) => [...parts('config', wish.config), ...stackIn(wish.labels)],
    verb: () => 'Change labels of',
    words: ({ config }) => labelled('config', config),
    commands: noCommand,
  },
)
export const removeConfigs = describeAction(z.object({ kind: z.literal('config.remove'), configs: named }), {
  parts: ({ configs }) => parts('config', ...configs),
  verb: () => 'Remove',
  words: ({ configs }) => removed('config', configs),
  commands: ({ configs }) => [shellLine(['docker', 'config', 'rm', ...configs])],
})
