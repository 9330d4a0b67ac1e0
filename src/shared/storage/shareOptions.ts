// Converts between network shares and the options of Docker's local volume driver.
import { assertNever } from '../errors.ts'
import { share as shareSchema, type Share } from '../model/data/networkShare.ts'
import { parseShareAddress } from './parseShareAddress.ts'
import { maskOptions, passwordOption } from './volumeOptions.ts'

type Options = Readonly<Record<string, string>>

/** The UI shows this instead of a share's password. The backend replaces it with the real password. */
export const passwordPlaceholder = '…'

/**
 * Returns `type`, `device` and `o` for `docker volume create`.
 * @param password empty for no password, or `passwordPlaceholder` for display
 */
export function shareOptions(share: Share, password = ''): Record<string, string> {
  switch (share.kind) {
    case 'nfs': {
      const o = [
        `addr=${share.server}`,
        `nfsvers=${share.version}`,
        share.readOnly ? 'ro' : 'rw',
        share.retry,
        // Locking is off by default for NFSv3, because it needs a daemon that Docker nodes rarely run.
        share.version === '3' && !/(?:^|,)(?:no)?lock(?:,|$)/.test(share.extra) ? 'nolock' : '',
        share.extra,
      ]
      return { type: 'nfs', device: `:${share.path}`, o: joinOptions(o) }
    }
    case 'cifs': {
      // Split a name such as `ACME\web` into domain and user. The mount.cifs helper normally does this, but
      // Docker passes the options directly to the kernel.
      const [, domain = share.domain, user = share.user] =
        (share.domain === '' ? /^([^\\]+)\\(.+)$/.exec(share.user) : null) ?? []
      const o = [
        `addr=${share.server}`,
        // The kernel has no `guest` mount option, so an empty user name is replaced with the name "guest".
        // This works because servers treat unknown users as guests.
        `username=${user === '' ? 'guest' : user}`,
        user === '' || password === '' ? '' : passwordOption(password),
        domain === '' ? '' : `domain=${domain}`,
        share.version === 'auto' ? '' : `vers=${share.version}`,
        share.readOnly ? 'ro' : 'rw',
        share.extra,
      ]
      return { type: 'cifs', device: `//${share.server}/${share.share}`, o: joinOptions(o) }
    }
    default:
      return assertNever(share)
  }
}

const joinOptions = (items: readonly string[]): string => items.filter((part) => part !== '').join(',')

/** Reads one mount option, such as `addr`, from the driver option `o`. Returns null if it is absent. */
export const mountOption = (options: Options, name: string): string | null => {
  for (const part of (options['o'] ?? '').split(',')) {
    const [key = '', ...rest] = part.split('=')
    if (key.trim() === name) return rest.join('=')
  }
  return null
}

/** Returns `nfs`, `cifs`, `tmpfs`, `bind` or `local` for the local driver, and the driver name otherwise. */
export function volumeKind(driver: string, options: Options): string {
  if (driver !== 'local') return driver
  const type = options['type'] ?? ''
  if (type.startsWith('nfs')) return 'nfs'
  if (/^(?:cifs|smb3?)$/.test(type)) return 'cifs'
  if (/(?:^|,)r?bind(?:,|$)/.test(options['o'] ?? '')) return 'bind'
  return type === '' || type === 'none' ? 'local' : type
}

/** Returns an address such as `10.0.0.5:/srv/data` or `//files/team`, or null if there is no `device` option. */
export function shareAddress(options: Options): string | null {
  const device = options['device'] ?? ''
  if (device === '') return null
  return device.startsWith(':') ? `${mountOption(options, 'addr') ?? ''}${device}` : device
}

/** Parses a share address and fills the remaining fields with defaults. Returns null if it is invalid. */
export const shareFromAddress = (text: string): Share | null =>
  shareSchema.safeParse(parseShareAddress(text)).data ?? null

/**
 * Returns the name of the stack variable that holds a share's password. Each share gets its own variable,
 * because shares can have different passwords.
 */
export const passwordVariable = (name: string): string =>
  `SHARE_PASSWORD_${name.toUpperCase().replace(/[^A-Z0-9]+/g, '_')}`

/** Formats driver options for a stack file. A variable replaces the password, so the file is safe to share. */
export const toStackFileOptions = (options: Options, variable = 'SHARE_PASSWORD'): Record<string, string> =>
  maskOptions(
    Object.fromEntries(Object.entries(options).map(([name, value]) => [name, value.replaceAll('$', '$$$$')])),
    `\${${variable}}`,
  )

/**
 * The YAML lines under a volume's key in a stack file. Empty for a plain local volume.
 * @param name if set, Docker uses exactly this volume name instead of adding the stack name as a prefix
 */
export function volumeEntry(options: Options, name?: string, variable?: string): string[] {
  const entries = Object.entries(toStackFileOptions(options, variable))
  return [
    ...(name === undefined ? [] : [`name: ${name}`]),
    ...(entries.length === 0 ? [] : ['driver: local', 'driver_opts:']),
    ...entries.map(([key, value]) => `  ${key}: ${JSON.stringify(value)}`),
  ]
}

/** A complete `volumes:` section, ready to paste. */
export const volumeYaml = (name: string, options: Options): string =>
  ['volumes:', `  ${name}:`, ...volumeEntry(options).map((line) => `    ${line}`), ''].join('\n')
