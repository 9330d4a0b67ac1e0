// Resolves plain scalars like the CLI's yaml.v3: `yes` is a string, `0440` is octal and `1_000` is a number.
import type { Leaf, Span } from './tree.ts'

type Meaning = Pick<Leaf, 'value' | 'shown' | 'type' | 'onceFlag'>

const nothings = new Set(['', '~', 'null', 'Null', 'NULL'])
const trues = new Set(['true', 'True', 'TRUE'])
const falses = new Set(['false', 'False', 'FALSE'])
const onceTrue = /^(?:[yY]|yes|Yes|YES|on|On|ON)$/
const onceFalse = /^(?:[nN]|no|No|NO|off|Off|OFF)$/
const infinite = /^[-+]?\.(?:inf|Inf|INF)$/
const noNumber = /^\.(?:nan|NaN|NAN)$/
const float = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/
const wholeForms = [
  /^([-+]?)(0[xX][0-9a-fA-F]+)$/,
  /^([-+]?)(0[bB][01]+)$/,
  /^([-+]?)(0[oO]?[0-7]+)$/,
  /^([-+]?)(\d+)$/,
]
const date = /^(\d{4})-(\d{1,2})-(\d{1,2})(?:[Tt ]+(\d{1,2}):(\d{1,2}):(\d{1,2})(\.\d+)?(Z|[-+]\d\d:\d\d)?)?$/

/** @param tag the tag without its `tag:yaml.org,2002:` prefix, or null if the scalar is untagged */
export function plainLeaf(text: string, tag: string | null, span: Span): Leaf {
  return { kind: 'leaf', span, ...meaning(text, tag) }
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

export const isTagOfText = (tag: string): boolean => !Object.hasOwn(typesOfTag, tag)

/** False for `!!int many`, for example. */
export const fitsTag = ({ type }: Leaf, tag: string): boolean => typesOfTag[tag]?.includes(type) !== false

function meaning(text: string, tag: string | null): Meaning {
  switch (tag) {
    case 'binary':
      return asText(Buffer.from(text, 'base64').toString('utf8'))
    case 'float': {
      const found = resolved(text)
      return found.type === 'whole' ? { ...found, type: 'float' } : found
    }
    default:
      return resolved(text)
  }
}

const asText = (value: string): Meaning => ({ value, shown: value, type: 'text' })

function resolved(text: string): Meaning {
  if (nothings.has(text)) return { value: null, shown: '', type: 'nothing' }
  if (trues.has(text)) return { value: true, shown: 'true', type: 'flag' }
  if (falses.has(text)) return { value: false, shown: 'false', type: 'flag' }
  if (onceTrue.test(text) || onceFalse.test(text)) return { ...asText(text), onceFlag: onceTrue.test(text) }
  if (!/^[-+.\d]/.test(text)) return asText(text)
  if (infinite.test(text)) return asFloat(text.startsWith('-') ? -Infinity : Infinity)
  if (noNumber.test(text)) return asFloat(NaN)
  const day = date.exec(text)
  const shown = day === null ? null : dayShown(day)
  if (shown !== null) return { value: shown, shown, type: 'time' }
  const plain = text.replaceAll('_', '')
  const whole = wholeOf(plain)
  if (whole !== null) {
    return whole >= -(2n ** 63n) && whole < 2n ** 64n
      ? { value: Number(whole), shown: whole.toString(), type: 'whole' }
      : asFloat(Number(whole))
  }
  return float.test(plain) ? asFloat(Number(plain.replace(/^\+/, ''))) : asText(text)
}

function wholeOf(text: string): bigint | null {
  for (const [index, form] of wholeForms.entries()) {
    const found = form.exec(text)
    if (found === null) continue
    const [, sign, digits = ''] = found
    // `089` is not valid octal, and Go does not parse it as a decimal integer either.
    if (index === 3 && digits.length > 1 && digits.startsWith('0')) return null
    const value = BigInt(index === 2 && digits !== '0' ? `0o${digits.replace(/^0[oO]?/, '')}` : digits)
    return sign === '-' ? -value : value
  }
  return null
}

const asFloat = (value: number): Meaning => ({ value, shown: floatShown(value), type: 'float' })

/** Formats a float64 like Go's fmt: the shortest form, with an exponent from 1e6 up. */
export function floatShown(value: number): string {
  if (Number.isNaN(value)) return 'NaN'
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf'
  if (value === 0) return Object.is(value, -0) ? '-0' : '0'
  const [digits = '', exponent = '0'] = value.toExponential().split('e')
  const power = Number(exponent)
  if (power >= -4 && power < 6) return value.toString()
  return `${digits}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`
}

function dayShown(parts: RegExpExecArray): string | null {
  const [, year = '', month = '', day = '', hour = '0', minute = '0', second = '0'] = parts
  const date = new Date(Date.UTC(Number(year), Number(month) - 1, Number(day)))
  if (date.getUTCMonth() !== Number(month) - 1 || date.getUTCDate() !== Number(day)) return null
  const two = (number: string): string => number.padStart(2, '0')
  const zone =
    parts[8] === undefined || parts[8] === 'Z'
      ? '+0000 UTC'
      : `${parts[8].replace(':', '')} ${parts[8].replace(':', '')}`
  return `${year}-${two(month)}-${two(day)} ${two(hour)}:${two(minute)}:${two(second)}${parts[7] ?? ''} ${zone}`
}
