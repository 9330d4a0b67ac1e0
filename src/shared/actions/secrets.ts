// Actions on secrets and configs. Their contents are passed on stdin, never on a command line.
import { z } from 'zod'
import { labels } from '../services/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { toStackResources } from '../access/stackScope.ts'
import {
  type ActionLabels,
  acceptDataLoss,
  acceptOutage,
  describeAction,
  labelsFor,
} from './describeAction.ts'
import { reference } from '../model/reference.ts'
import { objectName, keyValueFlags } from './objectName.ts'
import { STACK_LABEL } from '../util/dockerLabels.ts'

/**
 * The contents of a secret or config. If `from` is `generated`, the backend creates the value. If `from` is
 * `hidden`, the value has been masked.
 */
export const objectData = z.discriminatedUnion('from', [
  z.object({ from: z.literal('text'), text: z.string().max(1_024_000) }),
  z.object({ from: z.literal('base64'), text: z.base64('Enter valid base64.').max(1_400_000) }),
  z.object({
    from: z.literal('generated'),
    length: z.number().int().min(8).max(1024).default(32),
    alphabet: z.enum(['letters', 'hex', 'printable']).default('letters'),
  }),
  /** Switches to a version that already exists, in order to finish or revert a rotation. */
  z.object({ from: z.literal('version'), name: reference }),
  z.object({ from: z.literal('hidden') }),
])
export type ObjectData = z.infer<typeof objectData>

const createFields = {
  name: objectName,
  labels: labels.default({}),
  data: objectData,
  /** Uses the `golang` template driver, which expands Go templates in the value for each task. */
  template: z.boolean().default(false),
}
const rotateFields = {
  /** The new contents. All services that use the secret or config switch to the new version, at the same path. */
  data: objectData,
  /**
   * If `data` is a certificate, its PEM key. The secret that holds the old key is rotated in the same update.
   * An empty text keeps the key, unless `data` contains one.
   */
  key: z.string().max(1_024_000).optional(),
  /** The number of old versions to keep. Older versions are removed if they are unused. */
  keep: z.number().int().min(0).max(50).default(1),
  /** Unless this is false, the stacks' saved files are changed to use the new version. */
  stackFile: z.boolean().optional(),
  acceptDataLoss,
  acceptOutage,
}
const references = z.array(reference).min(1).max(500)

/**
 * Hides the contents of the secret or config. A reference to an existing version is just a name, so it stays
 * visible.
 */
const withoutData = <T extends { readonly data: ObjectData }>(request: T): T =>
  request.data.from === 'version' ? request : { ...request, data: { from: 'hidden' } }

export const withoutKey = <T extends { readonly data: ObjectData; readonly key?: string | undefined }>(
  request: T,
): T => withoutData(request.key === undefined ? request : { ...request, key: '' })

const stackFromLabels = ({ [STACK_LABEL]: stack }: Readonly<Record<string, string>>) =>
  stack === undefined ? [] : toStackResources('stack', stack)

type Kind = 'secret' | 'config'

const describeCreate = (kind: Kind, name: string): ActionLabels =>
  labelsFor(kind)(name, `Creating ${name}`, `create the ${kind}`)
const createCommands = (
  kind: Kind,
  request: { name: string; labels: Record<string, string>; template: boolean; driver?: string | undefined },
): string[] => {
  const driver = request.driver ? ['--driver', request.driver] : []
  return [
    shellLine([
      'docker',
      kind,
      'create',
      ...keyValueFlags('--label', request.labels),
      ...driver,
      ...(request.template ? ['--template-driver', 'golang'] : []),
      request.name,
      ...(driver.length > 0 ? [] : ['-']),
    ]),
  ]
}

const describeRotate = (kind: Kind, name: string): ActionLabels =>
  labelsFor(kind)(name, `Rotating ${name}`, 'create a new version and switch every service to it')
/**
 * The commands contain placeholders, because the affected services and the new name are not known until the
 * action is previewed.
 */
const rotateCommands = (kind: Kind, name: string): string[] => [
  shellLine(['docker', kind, 'create', `${name}_new`, '-']),
  `docker service update --${kind}-rm ${name} --${kind}-add source=${name}_new,target=… SERVICE`,
]

const describeLabelChange = (kind: Kind, name: string): ActionLabels =>
  labelsFor(kind)(name, `Labeling ${name}`, 'change its labels')
/** Label changes show no command, because the Docker CLI cannot update a secret or config. */
const noCommand = (): string[] => []

const describeRemove = (kind: Kind, names: readonly string[]): ActionLabels => {
  const subject = names.length === 1 ? (names[0] ?? `${kind}s`) : `${names.length} ${kind}s`
  return labelsFor(kind)(subject, `Removing ${subject}`, 'remove')
}

export const createSecret = describeAction(
  z.object({
    kind: z.literal('secret.create'),
    ...createFields,
    driver: z.string().trim().min(1).optional(),
  }),
  {
    verb: () => 'Create',
    labels: ({ name }) => describeCreate('secret', name),
    commands: (action) => createCommands('secret', action),
    withoutSecrets: withoutData,
  },
)
export const rotateSecret = describeAction(
  z.object({
    kind: z.literal('secret.rotate'),
    secret: reference,
    ...rotateFields,
    /** If a database reads the secret as its password, also changes the password there and in its app's variables. */
    changePassword: z.boolean().optional(),
  }),
  {
    resources: ({ secret, data }) =>
      toStackResources('secret', secret, ...(data.from === 'version' ? [data.name] : [])),
    verb: () => 'Rotate',
    labels: ({ secret }) => describeRotate('secret', secret),
    commands: ({ secret }) => rotateCommands('secret', secret),
    withoutSecrets: withoutKey,
  },
)
export const labelSecret = describeAction(
  z.object({ kind: z.literal('secret.labels'), secret: reference, labels, from: labels.optional() }),
  {
    resources: (action) => [...toStackResources('secret', action.secret), ...stackFromLabels(action.labels)],
    verb: () => 'Change labels of',
    labels: ({ secret }) => describeLabelChange('secret', secret),
    commands: noCommand,
  },
)
export const removeSecrets = describeAction(
  z.object({ kind: z.literal('secret.remove'), secrets: references }),
  {
    resources: ({ secrets }) => toStackResources('secret', ...secrets),
    verb: () => 'Remove',
    labels: ({ secrets }) => describeRemove('secret', secrets),
    commands: ({ secrets }) => [shellLine(['docker', 'secret', 'rm', ...secrets])],
  },
)

export const createConfig = describeAction(z.object({ kind: z.literal('config.create'), ...createFields }), {
  verb: () => 'Create',
  labels: ({ name }) => describeCreate('config', name),
  commands: (action) => createCommands('config', action),
  withoutSecrets: withoutData,
})
export const rotateConfig = describeAction(
  z.object({ kind: z.literal('config.rotate'), config: reference, ...rotateFields }),
  {
    resources: ({ config, data }) =>
      toStackResources('config', config, ...(data.from === 'version' ? [data.name] : [])),
    verb: () => 'Rotate',
    labels: ({ config }) => describeRotate('config', config),
    commands: ({ config }) => rotateCommands('config', config),
    withoutSecrets: withoutKey,
  },
)
export const labelConfig = describeAction(
  z.object({ kind: z.literal('config.labels'), config: reference, labels, from: labels.optional() }),
  {
    resources: (action) => [...toStackResources('config', action.config), ...stackFromLabels(action.labels)],
    verb: () => 'Change labels of',
    labels: ({ config }) => describeLabelChange('config', config),
    commands: noCommand,
  },
)
export const removeConfigs = describeAction(
  z.object({ kind: z.literal('config.remove'), configs: references }),
  {
    resources: ({ configs }) => toStackResources('config', ...configs),
    verb: () => 'Remove',
    labels: ({ configs }) => describeRemove('config', configs),
    commands: ({ configs }) => [shellLine(['docker', 'config', 'rm', ...configs])],
  },
)

export const secretDescriptions = [
  createSecret,
  rotateSecret,
  labelSecret,
  removeSecrets,
  createConfig,
  rotateConfig,
  labelConfig,
  removeConfigs,
] as const
