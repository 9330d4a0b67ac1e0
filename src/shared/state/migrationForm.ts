// The defaults of the migration dialog, and the action that its values describe.
import type { ActionInput } from '../actions/index.ts'
import type { ShareProfile } from '../model/data/networkShare.ts'
import type { Volume } from '../model/data/volume.ts'
import type { Service } from '../model/swarm/service.ts'
import { canUnpin, findUnpinRisk } from './unpin.ts'
import { shareOf } from '../storage/shareLocation.ts'
import { passwordPlaceholder, shareOptions } from '../storage/shareOptions.ts'
import { normalizeFolderPath, withFolder } from '../storage/shareFolder.ts'

interface MigrationContext {
  readonly volume: Volume
  /** Null for the nodes' local disks. */
  readonly profile: ShareProfile | null
  readonly services: readonly Service[]
  readonly image: string
}

/** Increments the name's numeric suffix: `data` becomes `data-2`, and `data-2` becomes `data-3`. */
export function suggestVolumeName(name: string): string {
  const [, stem = name, number] = /^(.*?)(?:-(\d+))?$/.exec(name) ?? []
  return `${stem}-${number === undefined ? 2 : Number(number) + 1}`
}

/** Nodes that mount the same share have one location. */
const listLocations = ({ on }: Pick<Volume, 'on'>): string[] => [
  ...new Set(on.map(({ nodeId, driver, options }) => shareOf(driver, options) ?? nodeId)),
]

/** A volume that is already in the share keeps its folder, so that only its mount options change. */
function suggestFolder({ volume, profile }: MigrationContext): string {
  if (profile === null) return ''
  const root = `${shareOf('local', shareOptions(profile.share))?.replace(/\/$/, '')}/`
  const declared = volume.services.flatMap(({ options }) => shareOf('local', options) ?? [])
  const [current = ''] = [
    ...listLocations({ on: volume.on.filter(({ isOld }) => isOld !== true) }),
    ...declared,
  ]
  return `${current}/`.startsWith(root) ? current.slice(root.length) : volume.name
}

const listUnpinnable = ({ volume, profile, services }: MigrationContext): Service[] =>
  profile === null ? [] : services.filter((service) => canUnpin(service, volume.name))

export function suggestMigration(context: MigrationContext) {
  const { volume, image } = context
  const { on, liveNodes = [] } = volume
  const sources = liveNodes.length > 0 ? liveNodes : on.map(({ nodeId }) => nodeId)
  const live = on.filter(({ nodeId }) => sources.includes(nodeId))
  const hasOneSource = live.length === sources.length && listLocations({ on: live }).length === 1
  return {
    name: suggestVolumeName(volume.name),
    folder: suggestFolder(context),
    mayCreate: true,
    copy: sources.length > 0,
    copyFrom: hasOneSource ? (live[0]?.nodeId ?? null) : null,
    image,
    stopFirst: true,
    unpin: listUnpinnable(context).flatMap((each) => (findUnpinRisk(each) === undefined ? each.name : [])),
    removeOld: false,
  }
}

export function draftMigration(context: MigrationContext, values = suggestMigration(context)) {
  const { volume, profile } = context
  const { copyFrom, image, stopFirst, removeOld } = values
  const folder = profile === null ? '' : normalizeFolderPath(values.folder)
  const share =
    profile === null
      ? {}
      : shareOptions(profile.share, profile.password === 'none' ? '' : passwordPlaceholder)
  const options = withFolder(share, folder ?? '')
  const locations = listLocations(volume)
  const isInPlace = locations.length === 1 && locations[0] === shareOf('local', options)
  const copy = values.copy && !isInPlace
  const needsSourceNode = copy && profile !== null && locations.length > 1
  const unpinnable = listUnpinnable(context)
  const unpin = values.unpin.filter((name) => unpinnable.some((each) => each.name === name))
  const action = {
    kind: 'volume.migrate',
    volume: volume.name,
    name: values.name.trim(),
    options,
    ...(profile !== null && { profile: profile.id }),
    copy,
    ...(needsSourceNode && copyFrom !== null && { copyFrom: [copyFrom] }),
    ...(copy && { image, stopFirst }),
    ...(Boolean(folder) && values.mayCreate && { image, createFolder: true }),
    ...(unpin.length > 0 && { unpin }),
    removeOld,
  } satisfies ActionInput
  return { action, folder, isInPlace, needsSourceNode, unpinnable }
}
