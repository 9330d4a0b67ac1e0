// Parses the address of a network share, in any of the formats that NAS manuals use.
import { cifsVersions, nfsVersions, type ShareInput } from '../model/data/networkShare.ts'
import { safeDecode } from '../text/strings.ts'

/** Contains only the fields that the text specifies. */
export type ParsedShare = ShareInput & { readonly password?: string }

const HOST = String.raw`(\[[0-9a-f:.]+\]|[a-z0-9._-]+)`
const NFS_URL = new RegExp(String.raw`^nfs4?://${HOST}(?::(\d*))?(/.*)?$`, 'i')
const NFS_DEVICE = new RegExp(String.raw`^(?:${HOST}|([0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*)):(/(?!/).*)$`, 'i')
const SMB = new RegExp(String.raw`^(smb:|cifs:)?//(?:([^/]+)@)?${HOST}(?::(\d+))?/+([^/].*?)/*$`, 'i')
const FSTAB = /^(\S+)\s+\S+\s+(nfs4?|cifs|smb3|smbfs)(?:\s+(\S+))?(?:\s+\d+){0,2}$/
const MOUNT_COMMAND = /^(?:[$#]\s+)?(?:sudo\s+)?mount(?:\.\w+)?\s+(.*)$/
/**
 * Options that only mount(8) and its helpers understand. Docker passes options directly to the kernel, which
 * rejects these.
 */
const HELPER_OPTION =
  /^(?:defaults|_netdev|(?:no)?auto|nofail|(?:no)?users?|guest|bg|fg|x-.*|(?:comment|cred|credentials|retry|addr)=.*)$/

/**
 * Accepts `host:/path`, `nfs://`, `smb://`, `//host/share`, `\\host\share`, an fstab line and a `mount` command.
 * @returns null for anything else, including a bare host name
 */
export function parseShareAddress(text: string): ParsedShare | null {
  const lines = text
    .replace(/[\uFEFF\u200B]/g, '')
    .split(/[\r\n]+/)
    .map((line) => unquote(line.trim()))
    .filter((line) => line !== '' && (!line.startsWith('#') || MOUNT_COMMAND.test(line)))
  const [line] = lines
  if (line === undefined || lines.length > 1) return null
  const command = MOUNT_COMMAND.exec(line)?.[1]
  if (command !== undefined) return parseMountCommand(command)
  const [, device, , options = ''] = FSTAB.exec(line) ?? []
  if (device === undefined) return parseDevice(line)
  return withOptions(parseDevice(device.replaceAll('\\040', ' ')), options)
}

const unquote = (text: string): string => /^["'`“‘](.*)["'`”’]$/.exec(text)?.[1]?.trim() ?? text
const unbracket = (host: string): string => host.replace(/^\[|\]$/g, '')
const portOption = (port: string | undefined) => (port ? { extra: `port=${port}` } : {})

function parseDevice(text: string): ParsedShare | null {
  const url = NFS_URL.exec(text)
  if (url !== null) {
    const [, host = '', port, path = '/'] = url
    return {
      kind: 'nfs',
      server: unbracket(host),
      path: safeDecode(path).replace(/^\/+/, '/'),
      ...portOption(port),
    }
  }
  const smb = SMB.exec(text.startsWith('\\\\') ? text.replaceAll('\\', '/') : text)
  if (smb !== null) {
    const [, scheme, credentials = '', host = '', port, share = ''] = smb
    const read = scheme === undefined ? (part: string) => part : safeDecode
    const [, domain, user, password] = /^(?:([^;:]*);)?([^:]+)(?::(.*))?$/.exec(credentials) ?? []
    return {
      kind: 'cifs',
      server: unbracket(host),
      share: read(share),
      ...(domain === undefined ? {} : { domain: read(domain) }),
      ...(user === undefined ? {} : { user: read(user) }),
      ...(password === undefined ? {} : { password: read(password) }),
      ...portOption(port),
    }
  }
  const [, host, ipv6, path] = NFS_DEVICE.exec(text) ?? []
  return path === undefined ? null : { kind: 'nfs', server: unbracket(host ?? ipv6 ?? ''), path }
}

function parseMountCommand(text: string): ParsedShare | null {
  const words = (text.match(/(?:[^\s"']|"[^"]*"|'[^']*')+/g) ?? []).map((word) =>
    word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'),
  )
  const options = words.filter((_, index) => words[index - 1] === '-o')
  const devices = words.filter((word) => !options.includes(word)).flatMap((word) => parseDevice(word) ?? [])
  return withOptions(devices[0] ?? null, options.join(','))
}

function withOptions(device: ParsedShare | null, options: string): ParsedShare | null {
  if (device === null) return null
  let share = device
  const extra = device.extra === undefined ? [] : [device.extra]
  for (const option of options.split(',')) {
    if (option === '' || HELPER_OPTION.test(option)) continue
    const next = applyOption(share, option)
    if (next === null) extra.push(option)
    else share = next
  }
  return extra.length === 0 ? share : { ...share, extra: extra.join(',') }
}

/** Applies a mount option such as `ro` to the share. Returns null if the share has no field for the option. */
function applyOption(share: ParsedShare, option: string): ParsedShare | null {
  const [, key = '', value = ''] = /^([^=]*)=?(.*)$/.exec(option) ?? []
  if (key === 'ro' || key === 'rw') return { ...share, readOnly: key === 'ro' }
  if (share.kind === 'nfs') {
    if (key === 'hard' || key === 'soft') return { ...share, retry: key }
    const version = nfsVersions.find((each) => each === value.replace(/\.0$/, ''))
    return /^(?:nfs)?vers$/.test(key) && version !== undefined ? { ...share, version } : null
  }
  if (key === 'user' || key === 'username') {
    // mount.cifs accepts `user%password`.
    const [, user = '', password] = /^([^%]*)(?:%(.*))?$/.exec(value) ?? []
    return { ...share, user, ...(password === undefined ? {} : { password }) }
  }
  if (key === 'pass' || key === 'password') return { ...share, password: value }
  if (key === 'dom' || key === 'domain' || key === 'workgroup') return { ...share, domain: value }
  const version = cifsVersions.find((each) => each === value)
  return key === 'vers' && version !== undefined ? { ...share, version } : null
}
