// Parses SSH targets such as `root@10.0.0.1:2222`, or an entire ssh command line.
import { z } from 'zod'
import { shellWords } from './shellWords.ts'
import { isRecord } from '../util/json.ts'

export const hostName = z
  .string()
  .trim()
  .min(1, 'Enter a host name or an address.')
  .max(253, 'A host name can have at most 253 characters.')
  .regex(
    /^[A-Za-z0-9._:%[\]-]+$/,
    'Use only letters, digits, dots and hyphens in the host name. Do not include a path.',
  )
export const portNumber = z
  .number('Enter a port number.')
  .int('The port must be a whole number.')
  .min(1, 'The port must be between 1 and 65535.')
  .max(65535, 'The port must be between 1 and 65535.')
export const sshUser = z
  .string()
  .trim()
  .min(1, 'Enter a user name.')
  .max(64, 'A user name can have at most 64 characters.')
  .regex(/^[^\s@:/\\]+$/, 'A user name cannot contain spaces, colons, slashes or “@”.')

export interface ParsedHop {
  readonly host: string
  readonly user: string | null
  readonly port: number | null
}
export interface ParsedAddress extends ParsedHop {
  readonly keyPath: string | null
  readonly jump: readonly ParsedHop[]
}

/**
 * The ssh options that take an argument. The parser needs this list to avoid mistaking an argument for the
 * host.
 */
const optionsWithArgument = 'BbcDEeFIiJLlmOopQRSWw'

/** Parses a target or an `ssh …` command. Returns an error message if the input is neither. */
export function parseAddress(input: string): ParsedAddress | string {
  const text = input.trim()
  if (/^ssh\s/.test(text)) {
    const parsed = shellWords(text)
    return 'problem' in parsed ? parsed.problem : parseSshCommand(parsed.words.slice(1))
  }
  const target = parseTarget(text)
  return typeof target === 'string' ? target : { ...target, keyPath: null, jump: [] }
}

/** Returns an error message for a mistyped IPv4 address. Two numbers, such as `0.11`, can be an SSH alias. */
export const validateIpAddress = (host: string): string | null =>
  /^\d+\.\d*\.[\d.]*$/.test(host) && !z.regexes.ipv4.test(host) ? `${host} is not a valid IP address.` : null

/** Parses `[ssh://]user@host:port`, with or without brackets around IPv6. Returns an error message if invalid. */
export function parseTarget(input: string): ParsedHop | string {
  const text = input.replace(/^ssh:\/\//i, '').replace(/\/+$/, '')
  const index = text.lastIndexOf('@')
  const user = index < 0 ? null : text.slice(0, index)
  const rest = text.slice(index + 1)
  if (user !== null) {
    const problem = validate(sshUser, user)
    if (problem !== null) return problem
  }
  // More than one colon and no brackets: an IPv6 address without a port.
  const split = /^\[([^\]]*:[^\]]*)\](?::(.*))?$/.exec(rest) ??
    /^([^:]*)(?::([^:]*))?$/.exec(rest) ?? [rest, rest]
  const host = split[1] ?? ''
  const hostProblem = validate(hostName, host)
  if (hostProblem !== null) return hostProblem
  if (/^\d+(\.\d+){3}-[\d.]+$/.test(host)) return 'Enter each address of the range on its own line.'
  const ipProblem = validateIpAddress(host)
  if (ipProblem !== null) return ipProblem
  const port = split[2] === undefined ? null : parsePort(split[2])
  if (typeof port === 'string') return port
  return { host, user, port }
}

/**
 * Parses the arguments as ssh does. Options can come before or after the host. If an option is repeated, its
 * first value wins. The first positional argument after the host starts the remote command, which is ignored.
 * @param onOtherOption receives the options with a value that the result omits, such as `-F` or `ProxyCommand`
 */
export function parseSshCommand(
  words: readonly string[],
  onOtherOption?: (option: string, value: string) => void,
): ParsedAddress | string {
  let host: string | null = null
  let user: string | null = null
  let port: number | null = null
  let keyPath: string | null = null
  let jump: readonly ParsedHop[] | null = null
  const set = (option: string, value: string): string | null => {
    switch (option.toLowerCase()) {
      case 'user':
        user ??= value
        return validate(sshUser, value)
      case 'port': {
        const parsed = parsePort(value)
        if (typeof parsed === 'string') return parsed
        port ??= parsed
        return null
      }
      case 'identityfile':
        keyPath ??= value
        return null
      case 'proxyjump': {
        const hops = value.toLowerCase() === 'none' ? [] : value.split(',').map(parseTarget)
        const error = hops.find((each) => typeof each === 'string')
        jump ??= hops.filter((each) => typeof each !== 'string')
        return error === undefined ? null : `Invalid jump host: ${error}`
      }
      default:
        onOtherOption?.(option, value)
        return null
    }
  }
  const optionNames: Readonly<Record<string, string>> = {
    l: 'user',
    p: 'port',
    i: 'identityfile',
    J: 'proxyjump',
  }
  for (let index = 0; index < words.length; index += 1) {
    const word = words[index] ?? ''
    if (!word.startsWith('-')) {
      if (host !== null) break
      const target = parseTarget(word)
      if (typeof target === 'string') return target
      host = target.host
      user ??= target.user
      port ??= target.port
      continue
    }
    const letter = word
      .slice(1)
      .split('')
      .find((each) => optionsWithArgument.includes(each))
    if (letter === undefined) continue
    const inlineValue = word.slice(word.indexOf(letter) + 1)
    if (inlineValue === '') index += 1
    const value = inlineValue === '' ? words[index] : inlineValue
    if (value === undefined) return `-${letter} requires a value.`
    const [option = '', setting = ''] =
      letter === 'o' ? value.trim().split(/[\s=]+(.*)/s, 2) : [optionNames[letter] ?? `-${letter}`, value]
    const problem = set(option, setting)
    if (problem !== null) return problem
  }
  if (host === null) return 'This ssh command does not specify a host.'
  return { host, user, port, keyPath, jump: jump ?? [] }
}

function parsePort(text: string): number | string {
  const problem = validate(portNumber, /^\d+$/.test(text) ? Number(text) : Number.NaN)
  return problem ?? Number(text)
}

function validate(
  schema: {
    safeParse(value: unknown): {
      success: boolean
      error?: { issues: readonly { message: string }[] } | undefined
    }
  },
  value: unknown,
): string | null {
  const parsed = schema.safeParse(value)
  return parsed.success ? null : (parsed.error?.issues[0]?.message ?? 'This value is not valid.')
}

/**
 * Splits a `host` such as `root@example.com:2222` into separate host, user, port and key path fields. Jump
 * hosts are split in the same way. If `host` is invalid or conflicts with another field, the input is left
 * unchanged, so that the schema rejects it.
 */
export function splitAddresses(input: unknown): unknown {
  if (!isRecord(input)) return input
  const { host, user, port, auth, jump } = input
  const hops = Array.isArray(jump) ? { jump: jump.map(splitAddresses) } : {}
  if (typeof host !== 'string' || !/[@:\s]/.test(host.trim())) return { ...input, ...hops }
  const parsed = parseAddress(host)
  const isCompatible = (field: unknown, value: unknown): boolean =>
    value === null || field === undefined || field === value
  if (typeof parsed === 'string' || !isCompatible(user, parsed.user) || !isCompatible(port, parsed.port))
    return { ...input, ...hops }
  if ((parsed.keyPath !== null && auth !== undefined) || parsed.jump.length > 0) return { ...input, ...hops }
  return {
    ...input,
    ...hops,
    host: parsed.host,
    ...(parsed.user === null ? {} : { user: parsed.user }),
    ...(parsed.port === null ? {} : { port: parsed.port }),
    ...(parsed.keyPath === null ? {} : { auth: { kind: 'key', path: parsed.keyPath } }),
  }
}
