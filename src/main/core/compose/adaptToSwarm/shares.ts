// Builds the `driver_opts` of NFS and CIFS volumes, from a saved share or from an address that the user
// entered.
import type { YAMLMap } from 'yaml'
import type { ShareProfile } from '#shared/model/data/networkShare.ts'
import type { Adaptation } from '#shared/model/swarm/stack.ts'
import {
  toStackFileOptions,
  passwordPlaceholder,
  shareAddress,
  shareFromAddress,
  passwordVariable,
  shareOptions,
} from '#shared/storage/shareOptions.ts'
import type { RuleContext } from './ruleContext.ts'
import { mapping, quoted, plainScalar } from '#shared/yaml/yamlNodes.ts'

const idOf = ({ id }: ShareProfile): string => `share:${id}`

/**
 * The network shares that the user can choose for a volume. Saved shares are listed first, because they have
 * been tested and include a protocol version and mount options.
 */
export const shareChoices = ({ stack }: RuleContext): Adaptation['ways'] => [
  ...stack.shares.map((each) => ({
    id: idOf(each),
    label: `The network share “${each.name}” (${shareAddress(shareOptions(each.share))})`,
  })),
  { id: 'nfs', label: 'An NFS share used by all nodes' },
  { id: 'cifs', label: 'A CIFS share used by all nodes' },
]

export const findSavedShare = ({ stack }: RuleContext, option: string | null): ShareProfile | null =>
  stack.shares.find((each) => idOf(each) === option) ?? null

/** Tells the user which variable must hold the share's password. Empty if the share has no password. */
export const passwordHint = (profile: ShareProfile): string =>
  profile.password === 'none'
    ? ''
    : `The saved password for ${profile.name} is not written to the file. Set the variable ${passwordVariable(profile.name)} to the password. Escape any commas by doubling them.`

/**
 * Builds the volume definition for the selected share. `text` is the address that the user entered, and is
 * ignored for a saved share. If the address is invalid, an error is reported and a placeholder address is
 * used.
 */
export function shareVolume(context: RuleContext, option: string | null, text: string): YAMLMap {
  const saved = findSavedShare(context, option)
  if (saved !== null) {
    const options = shareOptions(saved.share, saved.password === 'none' ? '' : passwordPlaceholder)
    return volumeOf(toStackFileOptions(options, passwordVariable(saved.name)))
  }
  const kind = option === 'nfs' ? 'nfs' : 'cifs'
  const entered = shareFromAddress(text)
  if (entered?.kind === kind) return volumeOf(shareOptions(entered, '${SHARE_PASSWORD}'))
  const [format, example] =
    kind === 'nfs'
      ? ['server:/path, such as nas.example.com:/export/data', 'SERVER:/PATH']
      : ['//server/share, or //user@server/share', '//SERVER/SHARE']
  reportMissingAddress(context, format)
  return shareVolume(context, kind, example)
}

const volumeOf = (options: Readonly<Record<string, string>>): YAMLMap =>
  mapping({
    driver: plainScalar('local'),
    driver_opts: mapping(
      Object.fromEntries(Object.entries(options).map(([key, value]) => [key, quoted(value)])),
    ),
  })

function reportMissingAddress(context: RuleContext, format: string): void {
  context.stack.problems.push({
    severity: 'error',
    code: 'adapt.shareMissing',
    message: `${context.path} needs the address of a network share.`,
    hint: `Enter ${format}.`,
    path: context.path,
    place: context.stack.locate(context.node),
  })
}
