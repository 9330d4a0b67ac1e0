// Masks the values that may be secret in anything that a viewer receives. It goes by the shape of the data, so that
// it also covers raw Docker objects and new methods.
import { isRecord } from '../util/json.ts'
import type { Access } from './access.ts'
import { maskSecrets, mayBeSecret } from './mayBeSecret.ts'

export const VIEWER_MASK = '••••••'
/** IDs, names and times, which make up most of a large response. */
const PLAIN_WORD = /^[\w.:+-]{0,40}$/
const SETTING_FLAG = /(--(?:env|label|container-label)(?:-add)?[ =])((?:'[^']*'|\\'|[^\s'])+)/g

export function maskForViewer<T>(value: T, access: Pick<Access, 'role'> | undefined): T {
  // Only the content of strings changes.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return access?.role === 'viewer' ? (mask(value, '') as T) : value
}

function mask(value: unknown, key: string): unknown {
  // The content of configs and stack files stays readable.
  if (['Data', 'base64', 'files', 'compose'].includes(key)) return value
  if (typeof value === 'string') return PLAIN_WORD.test(value) ? value : maskText(value)
  if (Array.isArray(value))
    return value.map((each, index) =>
      typeof each !== 'string'
        ? mask(each, '')
        : key === 'Env'
          ? each.replace(
              /^([^=]*)=(.*)$/s,
              (_, name: string, text: string) => `${name}=${maskVariable(name, text)}`,
            )
          : maskWord(each, value[index - 1]),
    )
  if (!isRecord(value) || ArrayBuffer.isView(value)) return value
  const { name, field } = value
  const maskEntry = (property: string, text: string): unknown => {
    if (key === 'env') return maskVariable(property, text)
    if (/(?:labels|options|config|attributes)$/i.test(key)) return maskLabel(property, text)
    // A variable in a draft, or in a change to a service.
    const isValue = property === 'value' || (field !== undefined && ['from', 'to'].includes(property))
    return isValue && typeof name === 'string' ? maskVariable(name, text) : mask(text, property)
  }
  return Object.fromEntries(
    Object.entries(value).map(([property, each]) => [
      property,
      typeof each === 'string' ? maskEntry(property, each) : mask(each, property),
    ]),
  )
}

const maskVariable = (name: string, value: string): string => (mayBeSecret(name, value) ? VIEWER_MASK : value)

/** A Docker command names variables too. */
const maskText = (text: string): string =>
  maskSecrets(
    text.replace(SETTING_FLAG, (match, flag: string, word: string) => {
      const [name = '', ...value] = word.replace(/^'(.*)'$/s, '$1').split('=')
      return mayBeSecret(name, value.join('=')) ? `${flag}${name}=${VIEWER_MASK}` : match
    }),
  )

/** A flag and its value are separate words of a command. */
const maskWord = (word: string, previous: unknown): string =>
  typeof previous === 'string' &&
  previous.startsWith('-') &&
  maskSecrets(`${previous} ${JSON.stringify(word)}`) === `${previous} ${VIEWER_MASK}`
    ? VIEWER_MASK
    : maskText(word)

function maskLabel(name: string, value: string): string {
  if (!name.startsWith('swarmdeck.')) return maskWord(value, `--${name.replaceAll(/\W/g, '-')}`)
  // Pages parse Swarmdeck's own labels, so their JSON must stay valid.
  try {
    const masked: unknown = JSON.parse(value, (_, each: unknown) =>
      typeof each === 'string' ? maskSecrets(each) : each,
    )
    return typeof masked === 'number' ? value : JSON.stringify(masked)
  } catch {
    return maskSecrets(value)
  }
}
