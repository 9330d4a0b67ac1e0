// The driver options that mount a share, as the engine’s local driver takes them; and what options say about a share.
import { assertNever } from '../errors.ts'
import { share as shareSchema, type Share } from '../model/share.ts'
import { parseShareAddress } from './parseShareAddress.ts'
import { maskedOptions, passwordOption } from './volumeOptions.ts'

type Options = Readonly<Record<string, string>>

/** Stands where the password goes in what is shown; a real one is put in its place in main only. */
export const passwordPlace = '…'

/**
 * `type`, `device` and `o` for `docker volume create`. @param password empty where there is none; `passwordPlace` for what
 * is shown.
 */
export function shareOptions(share: Share, password = ''): Record<string, string> {
  switch (share.kind) {
    case 'nfs': {
      const o = [
        `addr=${share.server}`,
        `nfsvers=${share.version}`,
        share.readOnly ? 'ro' : 'rw',
        share.retry,
        // The kernel asks for locks of version 3 from a daemon that an engine's node rarely runs.
        share.version === '3' && !/(?:^|,)(?:no)?lock(?:,|$)/.test(share.extra) ? 'nolock' : '',
        share.extra,
      ]
      return { type: 'nfs', device: `:${share.path}`, o: joined(o) }
    }
    case 'cifs': {
      // mount.cifs, which an engine does not use, splits `ACME\web`; the kernel takes it for a user’s name.
      const [, domain = share.domain, user = share.user] =
        (share.domain === '' ? /^([^\\]+)\\(.+)$/.exec(share.user) : null) ?? []
      const o = [
        `addr=${share.server}`,
        // The kernel knows no option `guest`: that is mount.cifs's, which an engine does not use. Servers take any
        // unknown user for a guest.
        `username=${user === '' ? 'guest' : user}`,
        user === '' || password === '' ? '' : passwordOption(password),
        domain === '' ? '' : `domain=${domain}`,
        share.version === 'auto' ? '' : `vers=${share.version}`,
        share.readOnly ? 'ro' : 'rw',
        share.extra,
      ]
      return { type: 'cifs', device: `//${share.server}/${share.share}`, o: joined(o) }
    }
    default:
      return assertNever(share)
  }
}

const joined = (parts: readonly string[]): string => parts.filter((part) => part !== '').join(',')

/** One option within `o`, as in `addr`; null where it is not there. */
export const mountOption = (options: Options, name: string): string | null => {
  for (const part of (options['o'] ?? '').split(',')) {
    const [key = '', ...rest] = part.split('=')
    if (key.trim() === name) return rest.join('=')
  }
  return null
}

/** What a volume is made of: `nfs`, `cifs`, `tmpfs`, `bind` of the local driver, `local`, or the driver's own name. */
export function volumeKind(driver: string, options: Options): string {
  if (driver !== 'local') return driver
  const type = options['type'] ?? ''
  if (type.startsWith('nfs')) return 'nfs'
  if (/^(?:cifs|smb3?)$/.test(type)) return 'cifs'
  if (/(?:^|,)r?bind(?:,|$)/.test(options['o'] ?? '')) return 'bind'
  return type === '' || type === 'none' ? 'local' : type
}

/** `10.0.0.5:/srv/data`, `//files/team`; null where it is no share. */
export function shareAddress(options: Options): string | null {
  const device = options['device'] ?? ''
  if (device === '') return null
  return device.startsWith(':') ? `${mountOption(options, 'addr') ?? ''}${device}` : device
}

/** The share at an address, with defaults for the other fields. Null if the text is not an address. */
export const shareAt = (text: string): Share | null =>
  shareSchema.safeParse(parseShareAddress(text)).data ?? null

/** The variable for the password of a share or volume of that name: each has one, since their passwords differ. */
export const passwordVariable = (name: string): string =>
  `SHARE_PASSWORD_${name.toUpperCase().replace(/[^A-Z0-9]+/g, '_')}`

/** Driver options as a stack’s file has them: a password is left as the variable, so that the file can be shared. */
export const optionsInFile = (options: Options, variable = 'SHARE_PASSWORD'): Record<string, string> =>
  maskedOptions(
    Object.fromEntries(Object.entries(options).map(([name, value]) => [name, value.replaceAll('$', '$$$$')])),
    `\${${variable}}`,
  )

/**
 * What stands beneath a volume’s name in a stack’s file, line by line; empty for a plain local one.
 * @param name where the volume is to have just this name, without the stack’s before it
 */
export function volumeEntry(options: Options, name?: string, variable?: string): string[] {
  const given = Object.entries(optionsInFile(options, variable))
  return [
    ...(name === undefined ? [] : [`name: ${name}`]),
    ...(given.length === 0 ? [] : ['driver: local', 'driver_opts:']),
    ...given.map(([key, value]) => `  ${key}: ${JSON.stringify(value)}`),
  ]
}

/** The same with the top-level key, to paste. */
export const volumeYaml = (name: string, options: Options): string =>
  ['volumes:', `  ${name}:`, ...volumeEntry(options).map((line) => `    ${line}`), ''].join('\n')
