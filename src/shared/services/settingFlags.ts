// The flags of `docker service update` for a changed setting.
import { mountFlag, publishFlag } from './flagValues.ts'
import { listOf, textOf } from '../util/json.ts'
import type { FileSetting, ServiceChange } from './serviceChange.ts'
import { isSameValue } from './serviceSettings.ts'
import { settingKinds } from './settingKinds.ts'
import { getSettingRow, type SingleField } from './settings.ts'
import { csvFlag, shlexJoin } from '../text/shellQuote.ts'

const pairFlags = { env: '--env', labels: '--label', containerLabels: '--container-label' } as const

/** Returns the flag for a single-value setting. `docker service create` and `update` both accept it. */
export function singleFlag(field: SingleField, value: unknown): string[] {
  const { flag, kind, unset } = getSettingRow(field)
  if (kind === 'switch') return [`${flag}=${value === true}`]
  // The CLI cannot unset an option that has fixed choices, so Docker's default value is passed instead.
  return [flag, kind === 'choice' ? textOf(value) || unset : settingKinds[kind].flag(value)]
}

/**
 * Removal flags such as `--mount-rm` need the previous list, so they are omitted if `change.from` is not set.
 */
export function settingFlags(change: ServiceChange): string[] {
  switch (change.field) {
    case 'image':
      return ['--image', change.to]
    case 'replicas':
      return ['--replicas', String(change.to)]
    case 'env':
    case 'labels':
    case 'containerLabels': {
      const flag = pairFlags[change.field]
      return change.to === null ? [`${flag}-rm`, change.name] : [`${flag}-add`, `${change.name}=${change.to}`]
    }
    case 'healthcheck.test': {
      const [kind, ...words] = change.to ?? []
      if (kind === 'NONE') return ['--no-healthcheck']
      return ['--health-cmd', kind === 'CMD' ? shlexJoin(words) : (words[0] ?? '')]
    }
    case 'constraints':
      return listFlags(
        change,
        '--constraint',
        (each) => each,
        (each) => each,
      )
    case 'networks':
      return listFlags(
        change,
        '--network',
        (each) => each,
        (each) => each,
      )
    case 'spreadOver':
      return listFlags(
        change,
        '--placement-pref',
        (each) => `spread=${each}`,
        (each) => `spread=${each}`,
      )
    case 'ports':
      // Docker finds the port to remove by target, protocol and mode, so `--publish-rm` needs all of these.
      return listFlags(change, '--publish', publishFlag, publishFlag)
    case 'mounts': {
      const to = (change.to ?? []).map((mount) => {
        const previous = change.from?.find(
          ({ source, target }) => source === mount.source && target === mount.target,
        )
        return { ...mount, noCopy: mount.noCopy ?? previous?.noCopy }
      })
      return listFlags({ ...change, to }, '--mount', mountFlag, ({ target }) => target)
    }
    case 'secrets':
      return listFlags(change, '--secret', fileFlag, ({ name }) => name)
    case 'configs':
      return listFlags(change, '--config', fileFlag, ({ name }) => name)
    case 'logging': {
      const { driver, options } = change.to ?? { driver: '', options: {} }
      return [
        '--log-driver',
        driver,
        ...Object.entries(options).flatMap(([key, value]) => ['--log-opt', `${key}=${value}`]),
      ]
    }
    default: {
      const { field, from, to } = change
      if (getSettingRow(field).kind !== 'texts') return singleFlag(field, to)
      const toStrings = (value: unknown): string[] => listOf(value).map(textOf)
      const identity = (each: string): string => each
      return listFlags(
        { from: toStrings(from), to: toStrings(to) },
        getSettingRow(field).flag,
        identity,
        identity,
      )
    }
  }
}

/** Returns the `-rm` flags, followed by the `-add` flags. */
function listFlags<Item>(
  { from, to }: { readonly from?: readonly Item[] | null | undefined; readonly to: readonly Item[] | null },
  flag: string,
  formatAdded: (item: Item) => string,
  formatRemoved: (item: Item) => string,
): string[] {
  const difference = (items: readonly Item[], others: readonly Item[]): readonly Item[] =>
    items.filter((each) => !others.some((other) => isSameValue([each], [other])))
  return [
    ...difference(from ?? [], to ?? []).flatMap((each) => [`${flag}-rm`, formatRemoved(each)]),
    ...difference(to ?? [], from ?? []).flatMap((each) => [`${flag}-add`, formatAdded(each)]),
  ]
}

const fileFlag = ({ name, target, uid, gid, mode }: FileSetting): string =>
  csvFlag([
    ['source', name],
    ['target', target],
    ...(uid === '0' ? [] : [['uid', uid] as const]),
    ...(gid === '0' ? [] : [['gid', gid] as const]),
    ...(mode === 0o444 ? [] : [['mode', `0${mode.toString(8)}`] as const]),
  ])
