// Builds local driver options for NFS and CIFS volumes, from a saved share or an entered address.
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

/** Saved shares come first, because they include a version and options and have been tested. */
export const shareWays = ({ stack }: Scene): Adaptation['ways'] => [
  ...stack.shares.map((each) => ({
    id: idOf(each),
    label: `The saved share ${each.name} (${shareAddress(shareOptions(each.share))})`,
  })),
  { id: 'nfs', label: 'An NFS share used by all nodes' },
  { id: 'cifs', label: 'A CIFS share used by all nodes' },
]

export const savedShare = ({ stack }: Scene, way: string | null): ShareProfile | null =>
  stack.shares.find((each) => idOf(each) === way) ?? null

/** Empty if the share has no password. */
export const passwordHint = (profile: ShareProfile): string =>
  profile.password === 'none'
    ? ''
    : `The saved password for ${profile.name} is not written to the file. Set it in the variable ${passwordVariable(profile.name)}, and double any commas in it.`

/** @param text the address, unless the option is a saved share. An invalid address is reported as a problem. */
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
      ? ['server:/path, such as nas.example.com:/export/data', 'SERVER:/PATH']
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
