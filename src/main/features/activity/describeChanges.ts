// Describes what an update changed. The text is stored on disk, so values that may be secret are omitted.
import { isBuiltImage } from '#shared/apps/localImages.ts'
import { hideBuildField } from '#shared/compose/builtImages.ts'
import { imageLabelPrefix } from '#shared/swarm/imageConstraint.ts'
import type { PlanField } from '#shared/model/swarm/stack.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { recordOf } from '#shared/util/json.ts'
import {
  canonicalizeSpec,
  diffFields,
  MASKED_VALUE,
  serviceFields,
  type NetworkNames,
} from '../services/index.ts'

/**
 * Returns lines such as `image web:1.0 → web:2.0`. `before` is the service's PreviousSpec and `after` its
 * Spec.
 */
export function describeServiceChanges(before: unknown, after: unknown, networks: NetworkNames): string[] {
  const [previous, current] = [before, after].map((spec) =>
    serviceFields(canonicalizeSpec(recordOf(spec), networks)),
  )
  if (previous === undefined || current === undefined) return []
  return diffFields(previous, current, undefined)
    // Omit platform changes, which are a side effect of changing the image.
    .fields.filter(({ name }) => !name.startsWith('platforms.'))
    .flatMap((field) => hideBuildField(field, 'previous build', 'another build'))
    .map(describeField)
}

/** The values of these fields are omitted entirely, because any part of them could be a password. */
const mayHoldSecrets = /^(?:command|entrypoint|healthcheck\.test|deploy\.labels\.swarmdeck\.app\.previews)$/
const MAX_VALUE_LENGTH = 80

function describeField({ name, now, after }: PlanField): string {
  if (name === 'force_update') return 'force-restarted'
  if (name === 'image') return `image ${formatImageChange(now ?? '', after ?? '')}`
  if (after === null) return `${name} removed`
  const isSecret = mayHoldSecrets.test(name) || now === MASKED_VALUE || after === MASKED_VALUE
  if (now === null) return isSecret ? `${name} set` : `${name} set to ${truncate(after)}`
  return isSecret ? `${name} changed` : `${name} ${truncate(now)} → ${truncate(after)}`
}

const truncate = (value: string): string =>
  value.length > MAX_VALUE_LENGTH ? `${value.slice(0, MAX_VALUE_LENGTH)}…` : value

/** Shows the digests only if the tag is unchanged. */
export function formatImageChange(before: string, after: string): string {
  if (isBuiltImage(before) && isBuiltImage(after)) return 'previous build → another build'
  const [previous, current] = [before, after].map((image) => image.replace(/@sha256:.*$/, ''))
  return previous === current ? `${before} → ${after}` : `${previous} → ${current}`
}

/** Lists changes to labels and the Docker version, which Docker's node events do not include. */
export function describeNodeChanges(before: SwarmNode, after: SwarmNode): string[] {
  const names = new Set([...Object.keys(before.labels), ...Object.keys(after.labels)])
  const labels = [...names].flatMap((name) => {
    // These labels only track which nodes have a built image.
    if (name.startsWith(imageLabelPrefix)) return []
    const [previous, current] = [before.labels[name], after.labels[name]]
    if (previous === current) return []
    if (current === undefined) return `label ${name} removed`
    return previous === undefined
      ? `label ${name} set to ${truncate(current)}`
      : `label ${name} ${truncate(previous)} → ${truncate(current)}`
  })
  const isNewEngine = before.engineVersion !== '' && before.engineVersion !== after.engineVersion
  return isNewEngine ? [...labels, `Docker ${before.engineVersion} → ${after.engineVersion}`] : labels
}
