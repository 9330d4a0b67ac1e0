// Describes what an update changed. The text is stored on disk, so values that may be secret are omitted.
import type { PlanField } from '../../../shared/model/stack.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { recordOf } from '../../../shared/util/json.ts'
import { canonical, fieldDiff, hidden, serviceFields, type NetworkNames } from '../services/index.ts'

/** As in `image web:1.0 → web:2.0`. @param before PreviousSpec @param after Spec */
export function serviceChanges(before: unknown, after: unknown, networks: NetworkNames): string[] {
  const [was, is] = [before, after].map((spec) => serviceFields(canonical(recordOf(spec), networks)))
  if (was === undefined || is === undefined) return []
  return (
    fieldDiff(was, is, undefined)
      // Platforms change along with the image.
      .fields.filter(({ name }) => !name.startsWith('platforms.'))
      .map(inWords)
  )
}

/** These fields can contain passwords, and there is no way to detect which part is one. */
const mayHoldSecrets = /^(?:command|entrypoint|healthcheck\.test|deploy\.labels\.swarmdeck\.app\.previews)$/
const longest = 80

function inWords({ name, now, after }: PlanField): string {
  if (name === 'force_update') return 'restarted by force'
  if (name === 'image') return `image ${imagesApart(now ?? '', after ?? '')}`
  if (after === null) return `${name} removed`
  const isSecret = mayHoldSecrets.test(name) || now === hidden || after === hidden
  if (now === null) return isSecret ? `${name} set` : `${name} set to ${short(after)}`
  return isSecret ? `${name} changed` : `${name} ${short(now)} → ${short(after)}`
}

const short = (value: string): string => (value.length > longest ? `${value.slice(0, longest)}…` : value)

/** Shows the digests only if the tag is unchanged. */
export function imagesApart(before: string, after: string): string {
  const [was, is] = [before, after].map((image) => image.replace(/@sha256:.*$/, ''))
  return was === is ? `${before} → ${after}` : `${was} → ${is}`
}

/** Details that Docker's node events omit, such as `label zone set to b`. */
export function nodeChanges(before: SwarmNode, after: SwarmNode): string[] {
  const names = new Set([...Object.keys(before.labels), ...Object.keys(after.labels)])
  const labels = [...names].flatMap((name) => {
    const [was, is] = [before.labels[name], after.labels[name]]
    if (was === is) return []
    if (is === undefined) return `label ${name} removed`
    return was === undefined
      ? `label ${name} set to ${short(is)}`
      : `label ${name} ${short(was)} → ${short(is)}`
  })
  const isNewEngine = before.engineVersion !== '' && before.engineVersion !== after.engineVersion
  return isNewEngine ? [...labels, `Docker ${before.engineVersion} → ${after.engineVersion}`] : labels
}
