// `docker service create …` for a draft, flag by flag.
import { mountFlag, publishFlag } from './flagWords.ts'
import { at } from '../util/json.ts'
import type { ServiceDraft } from '../model/serviceSpec.ts'
import { settingFlags, singleFlag } from './settingFlags.ts'
import { singleFields } from './settings.ts'
import { csvFlag, shlexJoin } from '../text/shellQuote.ts'

/** The words of the command; each flag stands only where the draft differs from what docker does without it. */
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
      partFlags(part, draft),
    ),
    ...healthFlags(draft),
    // What `docker service update` adds, a new service is given.
    ...(draft.settings ?? []).flatMap(settingFlags).map((word) => word.replace(/^(--[a-z-]+)-add$/, '$1')),
    ...(draft.withRegistryAuth ? ['--with-registry-auth'] : []),
    draft.image,
    ...draft.args,
  ]
}

const labelFlags = (flag: string, labels: ServiceDraft['labels']): string[] =>
  Object.entries(labels).flatMap(([key, value]) => [flag, `${key}=${value}`])

/** Of a part of the draft, named as in the settings; without what is not set. */
const partFlags = (
  part: 'limits' | 'reservations' | 'restart' | 'update' | 'rollback',
  draft: ServiceDraft,
): string[] =>
  singleFields.flatMap((field) => {
    const value = field.startsWith(`${part}.`) ? at(draft, ...field.split('.')) : undefined
    const isLeftOut = part === 'limits' || part === 'reservations' ? !value : value === undefined
    return isLeftOut ? [] : singleFlag(field, value)
  })

function healthFlags({ healthcheck }: ServiceDraft): string[] {
  if (healthcheck === null) return []
  if (healthcheck.kind === 'none') return ['--no-healthcheck']
  // Zero means "as the image says", which is what docker does without the flag.
  const times = ['intervalNs', 'timeoutNs', 'startPeriodNs', 'retries'] as const
  return [
    '--health-cmd',
    healthcheck.command,
    ...times.flatMap((part) =>
      healthcheck[part] > 0 ? singleFlag(`healthcheck.${part}`, healthcheck[part]) : [],
    ),
  ]
}
