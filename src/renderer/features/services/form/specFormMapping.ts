// Converts between the spec of an existing service and the form values.
import { getPath, listOf, numberOf, stableStringify, textOf, type Json } from '#shared/util/json.ts'
import type { PairField, SettingField } from '#shared/services/serviceChange.ts'
import {
  readSpecFiles,
  readLogSetting,
  readMounts,
  readSpecNetworks,
  readSpecPairs,
  readPorts,
  readSetting,
  type SpecNames,
} from '#shared/services/serviceSettings.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { settingKinds } from '#shared/services/settingKinds.ts'
import { settings, singleFields } from '#shared/services/settings.ts'
import {
  withSettingTexts,
  type FileValues,
  type FormValues,
  type PairValues,
  type FieldParser,
} from './formValues.ts'

/** Settings that the spec does not define are left empty or filled with Docker's default. */
export function toFormValues(spec: Json, names: SpecNames): FormValues {
  const value = (field: SettingField): unknown => readSetting(spec, { field }, names)
  const texts = (field: SettingField): string[] => listOf(value(field)).map(textOf)
  const pairs = (field: PairField): PairValues[] =>
    readSpecPairs(spec, field).map(([key, each]) => ({ key, value: each, known: true }))
  const replicas = value('replicas')
  const log = readLogSetting(spec)
  const values = {
    name: textOf(spec['Name']),
    // Hide the pinned digest. If the user edits the image, its tag is resolved again, as in the Docker CLI.
    image: textOf(value('image')).replace(/@.*$/, ''),
    mode: replicas === null ? 'global' : 'replicated',
    replicas: numberOf(replicas),
    env: pairs('env').map(({ key, value: each }) => ({ name: key, value: each, known: true })),
    labels: pairs('labels'),
    containerLabels: pairs('containerLabels'),
    ports: readPorts(spec).map((port) => ({ ...port, published: port.published ?? '' })),
    mounts: readMounts(spec).map(({ sizeBytes, ...mount }) => ({
      ...mount,
      size: sizeBytes === null ? '' : settingKinds.bytes.toInput(sizeBytes),
      was: mount.target,
    })),
    networks: readSpecNetworks(spec, names),
    constraints: texts('constraints'),
    spreadOver: texts('spreadOver'),
    restart: { set: true },
    update: { set: true },
    rollback: { set: true },
    healthcheck: toHealthCheckValues(texts('healthcheck.test')),
    withRegistryAuth: false,
    secrets: readSpecFiles(spec, 'secrets').map(toFileValues),
    configs: readSpecFiles(spec, 'configs').map(toFileValues),
    logDriver: log?.driver ?? '',
    logOptions: Object.entries(log?.options ?? {}).map(([key, each]) => ({ key, value: each, known: true })),
  }
  return withSettingTexts(values, (field) => {
    // Without an update or rollback policy, Docker uses a parallelism of 1. If a policy exists but omits
    // parallelism, Docker uses 0 (all tasks at once).
    const isAllAtOnce = field.endsWith('.parallelism') && getPath(spec, settings[field].at[0]) !== undefined
    return value(field) ?? (isAllAtOnce ? 0 : null)
  })
}

function toHealthCheckValues([kind, ...args]: readonly string[]): Pick<
  FormValues['healthcheck'],
  'kind' | 'command'
> {
  if (kind === undefined || kind === '') return { kind: 'image', command: '' }
  if (kind === 'NONE') return { kind: 'none', command: '' }
  if (kind === 'CMD-SHELL') return { kind: 'command', command: args[0] ?? '' }
  return { kind: 'program', command: shellLine(args) }
}

const toFileValues = ({ mode, ...file }: ReturnType<typeof readSpecFiles>[number]): FileValues => ({
  ...file,
  mode: `0${mode.toString(8)}`,
})

/** Describes which form inputs edit a service setting, and how to parse the setting from those inputs. */
export interface FormField {
  readonly setting: Exclude<SettingField, PairField>
  readonly paths: readonly [string, ...string[]]
  readonly read: (read: FieldParser, values: FormValues) => unknown
}

const trimList = (texts: readonly string[]): string[] => texts.map((each) => each.trim()).filter(Boolean)

export const formFields: readonly FormField[] = [
  { setting: 'image', paths: ['image'], read: (_, { image }) => image.trim() },
  {
    setting: 'replicas',
    paths: ['replicas'],
    read: (read, { replicas }) => read.whole('replicas', replicas),
  },
  ...singleFields.map((field): FormField => ({
    setting: field,
    paths: [field],
    read: (read, values) => read.single(field, values),
  })),
  {
    setting: 'ports',
    paths: ['ports'],
    read: (read, { ports }) =>
      ports.map((port, index) => ({
        ...port,
        published: port.published === '' ? null : read.whole(`ports.${index}.published`, port.published),
        target: read.whole(`ports.${index}.target`, port.target),
      })),
  },
  {
    setting: 'mounts',
    paths: ['mounts'],
    read: (read, { mounts }) =>
      mounts.map(({ size, ...mount }, index) => ({
        ...mount,
        source: mount.source.trim(),
        target: mount.target.trim(),
        sizeBytes: mount.type === 'tmpfs' ? read.bytes(`mounts.${index}.size`, size) : null,
      })),
  },
  ...(['secrets', 'configs'] as const).map((kind): FormField => ({
    setting: kind,
    paths: [kind],
    read: (read, values) =>
      values[kind].map((file, index) => ({
        ...file,
        target: file.target.trim() || (kind === 'secrets' ? file.name : `/${file.name}`),
        mode: read.octal(`${kind}.${index}.mode`, file.mode),
      })),
  })),
  { setting: 'networks', paths: ['networks'], read: (_, { networks }) => networks },
  { setting: 'constraints', paths: ['constraints'], read: (_, { constraints }) => trimList(constraints) },
  { setting: 'spreadOver', paths: ['spreadOver'], read: (_, { spreadOver }) => trimList(spreadOver) },
  {
    setting: 'healthcheck.test',
    paths: ['healthcheck.kind', 'healthcheck.command'],
    read: (read, { healthcheck: { kind, command } }) => {
      if (kind === 'image') return null
      if (kind === 'none') return ['NONE']
      return kind === 'command'
        ? ['CMD-SHELL', command.trim()]
        : ['CMD', ...read.words('healthcheck.command', command)]
    },
  },
  {
    setting: 'logging',
    paths: ['logDriver', 'logOptions'],
    read: (read, { logDriver, logOptions }) =>
      logDriver.trim() === ''
        ? null
        : { driver: logDriver.trim(), options: read.pairs('logOptions', logOptions) },
  },
]

/** Matches the settings that have a field in ServiceDraft. Other settings are sent as a list of changes. */
const draftFields =
  /^(?:image|replicas|command|args|ports|mounts|networks|constraints|maxPerNode|healthcheck\..*|(?:update|rollback|reservations)\..*|limits\.(?:nanoCpus|memoryBytes)|restart\.(?:condition|delayNs|maxAttempts))$/
export const isExtraSetting = ({ setting }: Pick<FormField, 'setting'>): boolean => !draftFields.test(setting)

export const getFormValue = (values: FormValues, path: string): unknown =>
  getPath(values, ...path.split('.')) ?? null
export const isTouched = ({ paths }: FormField, initialValues: FormValues, values: FormValues): boolean =>
  paths.some(
    (path) =>
      stableStringify(getFormValue(initialValues, path)) !== stableStringify(getFormValue(values, path)),
  )
