// Describes the changed fields of a service, for plans, previews and the history.
import type { PlanField } from '../model/swarm/stack.ts'
import { imageParts } from '../text/imageParts.ts'
import { settings } from './settings.ts'

const MAX_NAMED = 3

/** The form's labels in these sections, such as Delay, are ambiguous without their heading. */
const SECTION_NAMES: Readonly<Record<string, string>> = {
  update: 'update policy',
  rollback: 'rollback policy',
  healthcheck: 'health check',
}

/** For example, `memory limit` for `resources.limits.memory`. */
export function getFieldLabel(name: string): string {
  const setting = Object.values(settings).find(({ file }) => file === name)
  if (setting === undefined)
    return name
      .replace(/^environment\./, 'variable ')
      .replace(/^(?:deploy\.)?(label|volume|secret|config|network|port)s\./, '$1 ')
      .replace(/^(placement|logging|healthcheck)\./, '$1 ')
  const label = setting.label.replace(/^[A-Z](?=[a-z])/, (letter) => letter.toLowerCase())
  const section = SECTION_NAMES[setting.section]
  return section === undefined ? label : `${section} (${label})`
}

export const joinFirstFew = (texts: readonly string[], separator: string): string =>
  texts.slice(0, MAX_NAMED).join(separator) +
  (texts.length > MAX_NAMED ? `${separator}and ${texts.length - MAX_NAMED} more` : '')

/** For example, `image 1.2 → 1.3, variable PORT added`. */
export const describeFields = (fields: readonly PlanField[]): string =>
  joinFirstFew(fields.map(describeField), ', ')

/** Shows values only for the image, domain, replicas and resources, because other fields can contain a secret. */
function describeField({ name, now, after }: PlanField): string {
  const label = name === 'resources.limits.memory' ? 'memory' : getFieldLabel(name)
  if (name === 'replicas' || name.startsWith('resources.')) {
    const [amount, unit] = now?.split(' ') ?? []
    return `${label} ${after?.endsWith(` ${unit}`) ? amount : (now ?? 'not set')} → ${after ?? 'not set'}`
  }
  if (name === 'domain' && after !== null) return `domain ${after}`
  if (now === null || after === null) return `${label} ${now === null ? 'added' : 'removed'}`
  if (name !== 'image') return label
  // A reference has no spaces, so this describes a build.
  if (after.includes(' ')) return after
  const [oldImage, newImage] = [imageParts(now), imageParts(after)]
  if (oldImage.name !== newImage.name) return `image ${oldImage.name} → ${newImage.name}`
  return oldImage.tag === newImage.tag
    ? name
    : `image ${oldImage.tag || 'latest'} → ${newImage.tag || 'latest'}`
}
