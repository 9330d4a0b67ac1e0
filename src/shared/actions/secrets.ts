// What changes secrets and configs. What they hold comes by stdin, never on a command line.
import { z } from 'zod'
import { labels } from '../model/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { parts, stackLabel } from '../access/stackParts.ts'
import { type ActionWords, acceptDataLoss, describeAction, on, reference } from './describe.ts'
import { objectName, pairs } from './objectName.ts'

/** What a secret or config holds. Main makes what is generated; `hidden` stands where a value was taken out. */
export const objectData = z.discriminatedUnion('from', [
  z.object({ from: z.literal('text'), text: z.string().max(1_024_000) }),
  z.object({ from: z.literal('base64'), text: z.base64('This is not base64.').max(1_400_000) }),
  z.object({
    from: z.literal('generated'),
    length: z.number().int().min(8).max(1024).default(32),
    alphabet: z.enum(['letters', 'hex', 'printable']).default('letters'),
  }),
  /** For a rotation: a version that is there already. Finishes one that was cut short, or takes one back. */
  z.object({ from: z.literal('version'), name: reference }),
  z.object({ from: z.literal('hidden') }),
])
export type ObjectData = z.infer<typeof objectData>

const made = {
  name: objectName,
  labels: labels.default({}),
  data: objectData,
  /** Go templates in the value are filled in at the task: `golang`. */
  template: z.boolean().default(false),
}
const rotated = {
  /** Version after version: every service that uses it moves to the new one, with the same target in the container. */
  data: objectData,
  /** Old versions that stay, newest first; older ones that nobody uses are removed. */
  keep: z.number().int().min(0).max(50).default(1),
  acceptDataLoss,
}
const named = z.array(reference).min(1).max(500)

/** The name of a version that is there may be told. */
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
  on(kind)(name, `Rotating ${name}`, 'make a new version and move every service to it')
/** A preview knows the services and the new name. */
const rotationLines = (kind: Kind, name: string): string[] => [
  shellLine(['docker', kind, 'create', `${name}_new`, '-']),
  `docker service update --${kind}-rm ${name} --${kind}-add source=${name}_new,target=… SERVICE`,
]

const labelled = (kind: Kind, name: string): ActionWords =>
  on(kind)(name, `Labelling ${name}`, 'change its labels')
/** The command line has no way to do it: POST /secrets/{id}/update. */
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
