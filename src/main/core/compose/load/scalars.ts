// Determines the type of unquoted YAML values in the same way as yaml.v3, the Docker CLI's parser. For
// example, `yes` is a string, `0440` is an octal number and `1_000` is a number.
import type { Leaf, Span } from './yamlTree.ts'

type ResolvedScalar = Pick<Leaf, 'value' | 'shown' | 'type' | 'legacyBoolean'>

const nullLiterals = new Set(['', '~', 'null', 'Null', 'NULL'])
const trueLiterals = new Set(['true', 'True', 'TRUE'])
const falseLiterals = new Set(['false', 'False', 'FALSE'])
const legacyTrue = /^(?:[yY]|yes|Yes|YES|on|On|ON)$/
const legacyFalse = /^(?:[nN]|no|No|NO|off|Off|OFF)$/
const infinite = /^[-+]?\.(?:inf|Inf|INF)$/
const notANumber = /^\.(?:nan|NaN|NAN)$/
const float = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/
const integerPatterns = [
  /^([-+]?)(0[xX][0-9a-fA-F]+)$/,
  /^([-+]?)(0[bB][01]+)$/,
  /^([-+]?)(0[oO]?[0-7]+)$/,
  /^([-+]?)(\d+)$/,
]
const date = /^(\d{4})-(\d{1,2})-(\d{1,2})(?:[Tt ]+(\d{1,2}):(\d{1,2}):(\d{1,2})(\.\d+)?(Z|[-+]\d\d:\d\d)?)?$/

/** `tag` is the YAML tag without its `tag:yaml.org,2002:` prefix, or null if the scalar has no tag. */
export function plainLeaf(text: string, tag: string | null, span: Span): Leaf {
  return { kind: 'leaf', span, ...resolveTagged(text, tag) }
}

/** The types that each standard tag allows. A value with any other tag is a string. */
const typesOfTag: Readonly<Record<string, readonly Leaf['type'][]>> = {
  int: ['whole'],
  float: ['whole', 'float'],
  bool: ['flag'],
  null: ['nothing'],
  timestamp: ['time'],
  binary: ['text'],
  merge: ['text'],
}

export const isStringTag = (tag: string): boolean => !Object.hasOwn(typesOfTag, tag)

/** Whether the value is valid for its YAML tag. For example, `!!int abc` is not. */
export const matchesTag = ({ type }: Leaf, tag: string): boolean => typesOfTag[tag]?.includes(type) !== false

function resolveTagged(text: string, tag: string | null): ResolvedScalar {
  switch (tag) {
    case 'binary':
      return asText(Buffer.from(text, 'base64').toString('utf8'))
    case 'float': {
      const found = resolvePlain(text)
      return found.type === 'whole' ? { ...found, type: 'float' } : found
    }
    default:
      return resolvePlain(text)
  }
}

const asText = (value: string): ResolvedScalar => ({ value, shown: value, type: 'text' })

export function resolvePlain(text: string): ResolvedScalar {
  if (nullLiterals.has(text)) return { value: null, shown: '', type: 'nothing' }
  if (trueLiterals.has(text)) return { value: true, shown: 'true', type: 'flag' }
  if (falseLiterals.has(text)) return { value: false, shown: 'false', type: 'flag' }
  if (legacyTrue.test(text) || legacyFalse.test(text))
    return { ...asText(text), legacyBoolean: legacyTrue.test(text) }
  if (!/^[-+.\d]/.test(text)) return asText(text)
  if (infinite.test(text)) return asFloat(text.startsWith('-') ? -Infinity : Infinity)
  if (notANumber.test(text)) return asFloat(NaN)
  const day = date.exec(text)
  const shown = day === null ? null : formatGoTime(day)
  if (shown !== null) return { value: shown, shown, type: 'time' }
  const plain = text.replaceAll('_', '')
  const integer = parseInteger(plain)
  if (integer !== null) {
    return integer >= -(2n ** 63n) && integer < 2n ** 64n
      ? { value: Number(integer), shown: integer.toString(), type: 'whole' }
      : asFloat(Number(integer))
  }
  return float.test(plain) ? asFloat(Number(plain.replace(/^\+/, ''))) : asText(text)
}

function parseInteger(text: string): bigint | null {
  for (const [index, form] of integerPatterns.entries()) {
    const found = form.exec(text)
    if (found === null) continue
    const [, sign, digits = ''] = found
    // Go reads a leading zero as octal, so a value such as `089` is not a valid integer.
    if (index === 3 && digits.length > 1 && digits.startsWith('0')) return null
    const value = BigInt(index === 2 && digits !== '0' ? `0o${digits.replace(/^0[oO]?/, '')}` : digits)
    return sign === '-' ? -value : value
  }
  return null
}

const asFloat = (value: number): ResolvedScalar => ({ value, shown: formatGoFloat(value), type: 'float' })

/** Formats a float64 in its shortest form, like Go's fmt package. Values of 1e6 or more use an exponent. */
export function formatGoFloat(value: number): string {
  if (Number.isNaN(value)) return 'NaN'
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf'
  if (value === 0) return Object.is(value, -0) ? '-0' : '0'
  const [digits = '', exponent = '0'] = value.toExponential().split('e')
  const power = Number(exponent)
  if (power >= -4 && power < 6) return value.toString()
  return `${digits}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`
}

function formatGoTime(match: RegExpExecArray): string | null {
  const [, year = '', month = '', day = '', hour = '0', minute = '0', second = '0'] = match
  const date = new Date(Date.UTC(Number(year), Number(month) - 1, Number(day)))
  if (date.getUTCMonth() !== Number(month) - 1 || date.getUTCDate() !== Number(day)) return null
  const pad = (number: string): string => number.padStart(2, '0')
  const zone =
    match[8] === undefined || match[8] === 'Z'
      ? '+0000 UTC'
      : `${match[8].replace(':', '')} ${match[8].replace(':', '')}`
  return `${year}-${pad(month)}-${pad(day)} ${pad(hour)}:${pad(minute)}:${pad(second)}${match[7] ?? ''} ${zone}`
}
