// Arranges the settings of a service spec into groups for display. ServiceMounts shows the mounts separately.
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { isSameValue } from '#shared/services/serviceSettings.ts'
import { settingKinds } from '#shared/services/settingKinds.ts'
import {
  fieldsInSection,
  getSettingRow,
  type SettingSection,
  type SingleField,
} from '#shared/services/settings.ts'
import { serviceSpecRecord, type ServiceSpecRecord } from '#api/serviceSpecSchema.ts'

export interface Setting {
  readonly label: string
  /** A formatted value, or a list of lines to show verbatim. */
  readonly value: string | readonly string[]
}
export interface SettingGroup {
  readonly title: string
  readonly settings: readonly Setting[]
}

/**
 * @param raw the response of `services.inspect`
 * @param nameOfNetwork resolves a network ID to its name, falling back to the ID
 */
export function settingGroups(
  raw: unknown,
  nameOfNetwork: (target: string) => string,
): readonly SettingGroup[] {
  const record = serviceSpecRecord.parse(raw)
  const spec = getPath(raw, 'Spec')
  const inSection = (...sections: readonly SettingSection[]): Setting[] =>
    sections.flatMap(fieldsInSection).flatMap((field) => settingOf(spec, field))
  const groups: readonly SettingGroup[] = [
    {
      title: 'Container',
      settings: [
        ...listSetting(
          'Image',
          getContainerSpec(record)?.Image ? [getContainerSpec(record)?.Image ?? ''] : [],
        ),
        ...inSection('command', 'container'),
        ...containerSettings(record),
      ],
    },
    {
      title: 'Environment',
      settings: listSetting('Variables', getContainerSpec(record)?.Env?.map(maskVariable)),
    },
    { title: 'Secrets and configs', settings: secretAndConfigSettings(record) },
    { title: 'Health check', settings: [...healthSettings(record), ...inSection('healthcheck')] },
    { title: 'Placement', settings: [...placementSettings(record), ...inSection('placement')] },
    { title: 'Resources', settings: inSection('resources') },
    {
      title: 'Networks and ports',
      settings: [...networkSettings(record, nameOfNetwork), ...inSection('endpoint')],
    },
    { title: 'Restart', settings: inSection('restart') },
    { title: 'Update', settings: inSection('update') },
    { title: 'Rollback', settings: inSection('rollback') },
    { title: 'Labels', settings: labelSettings(record) },
    { title: 'Logging', settings: loggingSettings(record) },
  ]
  return groups.filter((group) => group.settings.length > 0)
}

/** Returns an empty list if the spec does not set this field. */
function settingOf(spec: unknown, field: SingleField): readonly Setting[] {
  const row = getSettingRow(field)
  const value = getPath(spec, ...row.at)
  const isSet = settingKinds[row.kind].schema.safeParse(value).success && !isSameValue(value, null)
  if (!isSet) return []
  const formatted =
    row.kind === 'choice'
      ? (row.choices[textOf(value)] ?? textOf(value))
      : settingKinds[row.kind].format(value)
  return [
    {
      label: row.label,
      value: row.kind === 'words' ? [formatted] : `${formatted}${row.unit === 'cores' ? ' cores' : ''}`,
    },
  ]
}

const getTaskTemplate = (record: ServiceSpecRecord) => record.Spec?.TaskTemplate
const getContainerSpec = (record: ServiceSpecRecord) => getTaskTemplate(record)?.ContainerSpec

/** Container settings that the form cannot edit. */
function containerSettings(record: ServiceSpecRecord): readonly Setting[] {
  const spec = getContainerSpec(record)
  return [
    ...textSetting('Groups', spec?.Groups?.join(', ')),
    ...listSetting('Hosts', spec?.Hosts),
    ...textSetting('Capabilities added', spec?.CapabilityAdd?.join(', ')),
    ...textSetting('Capabilities dropped', spec?.CapabilityDrop?.join(', ')),
    ...listSetting('Kernel parameters', formatPairs(spec?.Sysctls)),
  ]
}

function secretAndConfigSettings(record: ServiceSpecRecord): readonly Setting[] {
  const spec = getContainerSpec(record)
  return [
    ...listSetting(
      'Secrets',
      spec?.Secrets?.map((each) => formatFileReference(each.SecretName, each.File?.Name)),
    ),
    ...listSetting(
      'Configs',
      spec?.Configs?.map((each) => formatFileReference(each.ConfigName, each.File?.Name)),
    ),
  ]
}

function healthSettings(record: ServiceSpecRecord): readonly Setting[] {
  const check = getContainerSpec(record)?.Healthcheck
  if (check?.Test?.[0] === 'NONE') return [{ label: 'Check', value: 'turned off' }]
  return listSetting('Check', check?.Test?.length ? [check.Test.join(' ')] : [])
}

function placementSettings(record: ServiceSpecRecord): readonly Setting[] {
  const placement = getTaskTemplate(record)?.Placement
  return [
    ...listSetting('Constraints', placement?.Constraints),
    ...listSetting(
      'Spread by label',
      placement?.Preferences?.flatMap((each) => each.Spread?.SpreadDescriptor ?? []),
    ),
  ]
}

function networkSettings(
  record: ServiceSpecRecord,
  nameOfNetwork: (target: string) => string,
): readonly Setting[] {
  return [
    ...listSetting(
      'Networks',
      getTaskTemplate(record)?.Networks?.map((each) => {
        const aliases = each.Aliases?.length ? ` (aliases: ${each.Aliases.join(', ')})` : ''
        return `${nameOfNetwork(each.Target ?? '')}${aliases}`
      }),
    ),
    ...listSetting(
      'Ports',
      record.Endpoint?.Ports?.map(
        (port) =>
          `${port.PublishedPort ?? 'a free port'} → ${port.TargetPort ?? '?'}/${port.Protocol ?? 'tcp'}, ${port.PublishMode ?? 'ingress'}`,
      ),
    ),
    ...listSetting(
      'Virtual IPs',
      record.Endpoint?.VirtualIPs?.flatMap((each) =>
        each.Addr ? `${each.Addr} in ${nameOfNetwork(each.NetworkID ?? '')}` : [],
      ),
    ),
  ]
}

/** Swarmdeck's internal labels are omitted from the settings view. The JSON view still shows them. */
const internalLabelPrefix = 'swarmdeck.'

function labelSettings(record: ServiceSpecRecord): readonly Setting[] {
  return [
    ...listSetting(
      'Service',
      formatPairs(record.Spec?.Labels).filter((line) => !line.startsWith(internalLabelPrefix)),
    ),
    ...listSetting('Container', formatPairs(getContainerSpec(record)?.Labels)),
  ]
}

function loggingSettings(record: ServiceSpecRecord): readonly Setting[] {
  const driver = getTaskTemplate(record)?.LogDriver
  return [...textSetting('Driver', driver?.Name), ...listSetting('Options', formatPairs(driver?.Options))]
}

const textSetting = (label: string, value: string | null | undefined): readonly Setting[] =>
  value === null || value === undefined || value === '' ? [] : [{ label, value }]

const listSetting = (label: string, value: readonly string[] | null | undefined): readonly Setting[] =>
  value === null || value === undefined || value.length === 0 ? [] : [{ label, value }]

function maskVariable(variable: string): string {
  const [name = '', ...value] = variable.split('=')
  return mayBeSecret(name, value.join('=')) ? `${name}=••••••` : variable
}

const formatPairs = (record: Readonly<Record<string, string>> | null | undefined): readonly string[] =>
  Object.entries(record ?? {}).map(([key, value]) => `${key}=${value}`)

const formatFileReference = (name: string | null | undefined, file: string | null | undefined): string =>
  `${name ?? '?'}${file ? ` → ${file}` : ''}`
