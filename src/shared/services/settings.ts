// Defines every service setting that has a single value. The change schema, Docker flags, edit form, diffs,
// undo, service page and REST API are all derived from this table. Settings that are lists of objects, such
// as ports and mounts, are in serviceSettings.ts.
import { settingKinds, type KindName } from './settingKinds.ts'

export type SettingSection =
  | 'command'
  | 'container'
  | 'endpoint'
  | 'resources'
  | 'placement'
  | 'restart'
  | 'update'
  | 'rollback'
  | 'healthcheck'

interface Row {
  /** The path in the Docker API service spec. */
  readonly at: readonly [string, ...string[]]
  /** The flag for `docker service update`. */
  readonly flag: string
  /** The setting's key in a stack file. Diffs use this key as the setting's name. */
  readonly file: string
  /** The section in which the edit form and the service page show the setting. */
  readonly section: SettingSection
  readonly label: string
  /** Docker's default, which the form shows if the value is not set. May be empty. */
  readonly unset: string
  /** True if Docker treats zero as unset and applies a nonzero default. */
  readonly zeroIsUnset?: true
  readonly placeholder?: string
  /** A hint that the form shows after the input field. */
  readonly note?: string
  readonly unit?: string
}
interface ValueRow extends Row {
  readonly kind: Exclude<KindName, 'choice'>
}
interface ChoiceRow extends Row {
  readonly kind: 'choice'
  /** Maps each allowed value to its label. */
  readonly choices: Readonly<Record<string, string>>
}

const container = ['TaskTemplate', 'ContainerSpec'] as const
const resources = ['TaskTemplate', 'Resources'] as const
const restart = ['TaskTemplate', 'RestartPolicy'] as const
const imageDefault = 'image default'
const orders = { 'stop-first': 'Stop first', 'start-first': 'Start first' } as const
const onFailure = { pause: 'Pause', continue: 'Continue' } as const

/** The setting definitions that the update policy and the rollback policy share. */
const policyRows = <
  const Key extends 'UpdateConfig' | 'RollbackConfig',
  const Name extends 'update' | 'rollback',
>(
  key: Key,
  name: Name,
) => {
  const rows = {
    parallelism: {
      at: [key, 'Parallelism'],
      kind: 'count',
      flag: `--${name}-parallelism`,
      file: `${name}_config.parallelism`,
      section: name,
      label: 'Tasks at a time',
      unset: '1',
      note: '0 means all at once',
    },
    delayNs: {
      at: [key, 'Delay'],
      kind: 'duration',
      flag: `--${name}-delay`,
      file: `${name}_config.delay`,
      section: name,
      label: 'Delay',
      unset: '0s',
      placeholder: '10s',
    },
    order: {
      at: [key, 'Order'],
      kind: 'choice',
      choices: orders,
      flag: `--${name}-order`,
      file: `${name}_config.order`,
      section: name,
      label: 'Order',
      unset: 'stop-first',
    },
    monitorNs: {
      at: [key, 'Monitor'],
      kind: 'duration',
      flag: `--${name}-monitor`,
      file: `${name}_config.monitor`,
      section: name,
      label: 'Monitor period',
      unset: '5s',
      zeroIsUnset: true,
      note: 'how long each new task is monitored for failure',
    },
    maxFailureRatio: {
      at: [key, 'MaxFailureRatio'],
      kind: 'ratio',
      flag: `--${name}-max-failure-ratio`,
      file: `${name}_config.max_failure_ratio`,
      section: name,
      label: 'Max failure ratio',
      unset: '0',
      unit: '%',
      note: 'of all tasks',
    },
  } as const
  return rows
}
const update = policyRows('UpdateConfig', 'update')
const rollback = policyRows('RollbackConfig', 'rollback')

export const settings = {
  workingDir: {
    at: [...container, 'Dir'],
    kind: 'text',
    flag: '--workdir',
    file: 'working_dir',
    section: 'container',
    label: 'Working directory',
    unset: '',
    placeholder: imageDefault,
  },
  user: {
    at: [...container, 'User'],
    kind: 'text',
    flag: '--user',
    file: 'user',
    section: 'container',
    label: 'User',
    unset: '',
    placeholder: imageDefault,
  },
  hostname: {
    at: [...container, 'Hostname'],
    kind: 'text',
    flag: '--hostname',
    file: 'hostname',
    section: 'container',
    label: 'Hostname',
    unset: '',
    placeholder: "the container's ID",
  },
  stopSignal: {
    at: [...container, 'StopSignal'],
    kind: 'text',
    flag: '--stop-signal',
    file: 'stop_signal',
    section: 'container',
    label: 'Stop signal',
    unset: '',
    placeholder: 'SIGTERM',
  },
  stopGraceNs: {
    at: [...container, 'StopGracePeriod'],
    kind: 'duration',
    flag: '--stop-grace-period',
    file: 'stop_grace_period',
    section: 'container',
    label: 'Stop grace period',
    unset: '',
    placeholder: '10s',
  },
  init: {
    at: [...container, 'Init'],
    kind: 'switch',
    flag: '--init',
    file: 'init',
    section: 'container',
    label: 'Init process',
    unset: 'false',
    note: 'reaps zombie processes',
  },
  tty: {
    at: [...container, 'TTY'],
    kind: 'switch',
    flag: '--tty',
    file: 'tty',
    section: 'container',
    label: 'TTY',
    unset: 'false',
    note: 'allocates a pseudo-terminal',
  },
  readOnly: {
    at: [...container, 'ReadOnly'],
    kind: 'switch',
    flag: '--read-only',
    file: 'read_only',
    section: 'container',
    label: 'Read-only',
    unset: 'false',
    note: 'makes the container’s root file system read-only',
  },
  command: {
    at: [...container, 'Command'],
    kind: 'words',
    flag: '--entrypoint',
    file: 'entrypoint',
    section: 'command',
    label: 'Command',
    unset: '',
    placeholder: "the image's entrypoint",
  },
  args: {
    at: [...container, 'Args'],
    kind: 'words',
    flag: '--args',
    file: 'command',
    section: 'command',
    label: 'Arguments',
    unset: '',
    placeholder: '--port 8080',
  },
  dns: {
    at: [...container, 'DNSConfig', 'Nameservers'],
    kind: 'texts',
    flag: '--dns',
    file: 'dns',
    section: 'container',
    label: 'DNS servers',
    unset: '',
    placeholder: 'node default',
    note: 'comma-separated',
  },
  'limits.memoryBytes': {
    at: [...resources, 'Limits', 'MemoryBytes'],
    kind: 'bytes',
    flag: '--limit-memory',
    file: 'resources.limits.memory',
    section: 'resources',
    label: 'Memory limit',
    unset: '',
    placeholder: 'no limit, or 512MiB',
  },
  'limits.nanoCpus': {
    at: [...resources, 'Limits', 'NanoCPUs'],
    kind: 'cores',
    flag: '--limit-cpu',
    file: 'resources.limits.cpus',
    section: 'resources',
    label: 'CPU limit',
    unset: '',
    placeholder: 'no limit',
    unit: 'cores',
  },
  'reservations.memoryBytes': {
    at: [...resources, 'Reservations', 'MemoryBytes'],
    kind: 'bytes',
    flag: '--reserve-memory',
    file: 'resources.reservations.memory',
    section: 'resources',
    label: 'Memory reservation',
    unset: '',
    placeholder: 'none',
  },
  'reservations.nanoCpus': {
    at: [...resources, 'Reservations', 'NanoCPUs'],
    kind: 'cores',
    flag: '--reserve-cpu',
    file: 'resources.reservations.cpus',
    section: 'resources',
    label: 'CPU reservation',
    unset: '',
    placeholder: 'none',
    unit: 'cores',
  },
  'limits.pids': {
    at: [...resources, 'Limits', 'Pids'],
    kind: 'count',
    flag: '--limit-pids',
    file: 'resources.limits.pids',
    section: 'resources',
    label: 'Process limit',
    unset: '',
    placeholder: 'no limit',
  },
  maxPerNode: {
    at: ['TaskTemplate', 'Placement', 'MaxReplicas'],
    kind: 'count',
    flag: '--replicas-max-per-node',
    file: 'placement.max_replicas_per_node',
    section: 'placement',
    label: 'Max tasks per node',
    unset: '0',
    note: '0 means no limit',
  },
  endpointMode: {
    at: ['EndpointSpec', 'Mode'],
    kind: 'choice',
    choices: { vip: 'Virtual IP (vip)', dnsrr: 'DNS round robin (dnsrr)' },
    flag: '--endpoint-mode',
    file: 'endpoint_mode',
    section: 'endpoint',
    label: 'Endpoint mode',
    unset: 'vip',
  },
  'restart.condition': {
    at: [...restart, 'Condition'],
    kind: 'choice',
    choices: {
      any: 'Always restart',
      'on-failure': 'Restart on failure',
      none: 'Never restart',
    },
    flag: '--restart-condition',
    file: 'restart_policy.condition',
    section: 'restart',
    label: 'Restart condition',
    unset: 'any',
  },
  'restart.delayNs': {
    at: [...restart, 'Delay'],
    kind: 'duration',
    flag: '--restart-delay',
    file: 'restart_policy.delay',
    section: 'restart',
    label: 'Restart delay',
    unset: '5s',
  },
  'restart.maxAttempts': {
    at: [...restart, 'MaxAttempts'],
    kind: 'count',
    flag: '--restart-max-attempts',
    file: 'restart_policy.max_attempts',
    section: 'restart',
    label: 'Max attempts',
    unset: '0',
    note: '0 means no limit',
  },
  'restart.windowNs': {
    at: [...restart, 'Window'],
    kind: 'duration',
    flag: '--restart-window',
    file: 'restart_policy.window',
    section: 'restart',
    label: 'Restart window',
    unset: '',
    placeholder: 'no limit',
    note: 'period in which restart attempts are counted',
  },
  'update.parallelism': update.parallelism,
  'update.delayNs': update.delayNs,
  'update.order': update.order,
  'update.onFailure': {
    at: ['UpdateConfig', 'FailureAction'],
    kind: 'choice',
    choices: { ...onFailure, rollback: 'Roll back' },
    flag: '--update-failure-action',
    file: 'update_config.failure_action',
    section: 'update',
    label: 'On failure',
    unset: 'pause',
  },
  'update.monitorNs': update.monitorNs,
  'update.maxFailureRatio': update.maxFailureRatio,
  'rollback.parallelism': rollback.parallelism,
  'rollback.delayNs': rollback.delayNs,
  'rollback.order': rollback.order,
  'rollback.onFailure': {
    at: ['RollbackConfig', 'FailureAction'],
    kind: 'choice',
    choices: onFailure,
    flag: '--rollback-failure-action',
    file: 'rollback_config.failure_action',
    section: 'rollback',
    label: 'On failure',
    unset: 'pause',
  },
  'rollback.monitorNs': rollback.monitorNs,
  'rollback.maxFailureRatio': rollback.maxFailureRatio,
  'healthcheck.intervalNs': {
    at: [...container, 'Healthcheck', 'Interval'],
    kind: 'duration',
    flag: '--health-interval',
    file: 'healthcheck.interval',
    section: 'healthcheck',
    label: 'Interval',
    unset: '',
    placeholder: 'default',
  },
  'healthcheck.timeoutNs': {
    at: [...container, 'Healthcheck', 'Timeout'],
    kind: 'duration',
    flag: '--health-timeout',
    file: 'healthcheck.timeout',
    section: 'healthcheck',
    label: 'Timeout',
    unset: '',
    placeholder: 'default',
  },
  'healthcheck.startPeriodNs': {
    at: [...container, 'Healthcheck', 'StartPeriod'],
    kind: 'duration',
    flag: '--health-start-period',
    file: 'healthcheck.start_period',
    section: 'healthcheck',
    label: 'Start period',
    unset: '',
    placeholder: 'default',
  },
  'healthcheck.retries': {
    at: [...container, 'Healthcheck', 'Retries'],
    kind: 'count',
    flag: '--health-retries',
    file: 'healthcheck.retries',
    section: 'healthcheck',
    label: 'Unhealthy after',
    unset: '',
    placeholder: 'default',
    note: 'failures in a row',
  },
} as const satisfies Record<string, ValueRow | ChoiceRow>

export type SingleField = keyof typeof settings
export type FieldOf<K extends KindName> = {
  [F in SingleField]: (typeof settings)[F]['kind'] extends K ? F : never
}[SingleField]

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the table is a constant, so these are its keys
export const singleFields = Object.keys(settings) as SingleField[]
export const fieldsInSection = (section: SettingSection): readonly SingleField[] =>
  singleFields.filter((field) => settings[field].section === section)
export const getSettingRow = (field: SingleField): ValueRow | ChoiceRow => settings[field]
/** Formats a value for its form field, falling back to the default. */
export function formatSettingInput(field: SingleField, value: unknown): string {
  const { kind, unset, zeroIsUnset } = getSettingRow(field)
  const isUnset =
    value === null || value === undefined || (value === 0 && (unset === '' || zeroIsUnset === true))
  return isUnset ? unset : settingKinds[kind].toInput(value)
}

export const isSingleField = (field: string): field is SingleField => Object.hasOwn(settings, field)
