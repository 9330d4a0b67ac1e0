// Volumes on NFS and CIFS shares, as driver options of the local driver: saved shares by their names, others by their address.
import type { YAMLMap } from 'yaml'
import type { ShareProfile } from '../../../../shared/model/share.ts'
import type { Adaptation } from '../../../../shared/model/stack.ts'
import {
  optionsInFile,
  passwordPlace,
  shareAddress,
  shareAt,
  passwordVariable,
  shareOptions,
} from '../../../../shared/storage/shareOptions.ts'
import type { Scene } from './scene.ts'
import { mapping, quoted, word } from './yamlNodes.ts'

const idOf = ({ id }: ShareProfile): string => `share:${id}`

/** Saved ones come first: they have their version and options, and were tried. */
export const shareWays = ({ stack }: Scene): Adaptation['ways'] => [
  ...stack.shares.map((each) => ({
    id: idOf(each),
    label: `The saved share ${each.name} (${shareAddress(shareOptions(each.share))})`,
  })),
  { id: 'nfs', label: 'An NFS share, the same for all nodes' },
  { id: 'cifs', label: 'A CIFS share, the same for all nodes' },
]

/** The saved share that a way stands for; null where it stands for none. */
export const savedShare = ({ stack }: Scene, way: string | null): ShareProfile | null =>
  stack.shares.find((each) => idOf(each) === way) ?? null

/** What the user has to do for a saved share; empty where it is nothing. */
export const passwordHint = (profile: ShareProfile): string =>
  profile.password === 'none'
    ? ''
    : `The password kept with ${profile.name} is not written into the file: give it in the variable ${passwordVariable(profile.name)}, each comma in it doubled.`

/** @param text the address, where the way is no saved share. Where it is none the user is told so. */
export function shareVolume(scene: Scene, way: string | null, text: string): YAMLMap {
  const saved = savedShare(scene, way)
  if (saved !== null) {
    const options = shareOptions(saved.share, saved.password === 'none' ? '' : passwordPlace)
    return volumeOf(optionsInFile(options, passwordVariable(saved.name)))
  }
  const kind = way === 'nfs' ? 'nfs' : 'cifs'
  const typed = shareAt(text)
  if (typed?.kind === kind) return volumeOf(shareOptions(typed, '${SHARE_PASSWORD}'))
  const [form, example] =
    kind === 'nfs'
      ? ['server:/path, as in nas.example.com:/export/data', 'SERVER:/PATH']
      : ['//server/share, or //user@server/share', '//SERVER/SHARE']
  missing(scene, form)
  return shareVolume(scene, kind, example)
}

const volumeOf = (options: Readonly<Record<string, string>>): YAMLMap =>
  mapping({
    driver: word('local'),
    driver_opts: mapping(
      Object.fromEntries(Object.entries(options).map(([key, value]) => [key, quoted(value)])),
    ),
  })

function missing(scene: Scene, form: string): void {
  scene.stack.problems.push({
    severity: 'error',
    code: 'adapt.shareMissing',
    message: `${scene.path} needs the share’s address.`,
    hint: `Enter ${form}.`,
    path: scene.path,
    place: scene.file.place(scene.node),
  })
}
