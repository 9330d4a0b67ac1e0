import { mountFlag, publishFlag } from './flagValues.ts'
import { getPath } from '../util/json.ts'
import type { ServiceDraft } from './serviceSpec.ts'
import { settingFlags, singleFlag } from './settingFlags.ts'
import { singleFields } from './settings.ts'
import { csvFlag, shlexJoin } from '../text/shellQuote.ts'

/** Returns the `docker service create` arguments for a draft, omitting flags that match Docker's defaults. */
export function createCommand(draft: ServiceDraft): string[] {
  return [
    'docker',
    'service',
    'create',
    '--name',
    draft.name,
    ...(draft.mode.kind === 'global' ? ['--mode', 'global'] : ['--replicas', String(draft.mode.replicas)]),
    ...(draft.command.length > 0 ? ['--entrypoint', shlexJoin(draft.command)] : []),
    ...draft.env.flatMap(({ name, value }) => ['--env', `${name}=${value}`]),
    ...labelFlags('--label', draft.labels),
    ...labelFlags('--container-label', draft.containerLabels),
    ...draft.ports.flatMap((port) => ['--publish', publishFlag(port)]),
    ...draft.mounts.flatMap((mount) => ['--mount', mountFlag(mount)]),
    ...draft.networks.flatMap((name) => ['--network', /[=,]/.test(name) ? csvFlag([['name', name]]) : name]),
    ...draft.constraints.flatMap((each) => ['--constraint', each]),
    ...(draft.maxPerNode > 0 ? ['--replicas-max-per-node', String(draft.maxPerNode)] : []),
    ...(['limits', 'reservations', 'restart', 'update', 'rollback'] as const).flatMap((part) =>
      sectionFlags(part, draft),
    ),
    ...healthFlags(draft),
    // `service create` uses the flags of `service update` without the `-add` suffix.
    ...(draft.settings ?? []).flatMap(settingFlags).map((word) => word.replace(/^(--[a-z-]+)-add$/, '$1')),
    ...(draft.withRegistryAuth ? ['--with-registry-auth'] : []),
    draft.image,
    ...draft.args,
  ]
}

const labelFlags = (flag: string, labels: ServiceDraft['labels']): string[] =>
  Object.entries(labels).flatMap(([key, value]) => [flag, `${key}=${value}`])

/** Returns the flags for one section of the draft, such as `limits`. Unset values are omitted. */
const sectionFlags = (
  part: 'limits' | 'reservations' | 'restart' | 'update' | 'rollback',
  draft: ServiceDraft,
): string[] =>
  singleFields.flatMap((field) => {
    const value = field.startsWith(`${part}.`) ? getPath(draft, ...field.split('.')) : undefined
    const isOmitted = part === 'limits' || part === 'reservations' ? !value : value === undefined
    return isOmitted ? [] : singleFlag(field, value)
  })

function healthFlags({ healthcheck }: ServiceDraft): string[] {
  if (healthcheck === null) return []
  if (healthcheck.kind === 'none') return ['--no-healthcheck']
  // A value of zero means "use the image's setting". That is Docker's default, so no flag is needed.
  const times = ['intervalNs', 'timeoutNs', 'startPeriodNs', 'retries'] as const
  return [
    '--health-cmd',
    healthcheck.command,
    ...times.flatMap((part) =>
      healthcheck[part] > 0 ? singleFlag(`healthcheck.${part}`, healthcheck[part]) : [],
    ),
  ]
}
