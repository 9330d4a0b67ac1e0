// If a task cannot pull its image, Swarm reports only that the image is missing. Pulling the image directly
// on the node reveals the cause.
import { errorMessage } from '../../../../../shared/util/errorMessage.ts'
import type { Engine } from '../../../../core/docker/engine.ts'
import { engineRequest, parseJsonMessages } from '../../../../core/docker/engineRequest.ts'
import { getStreamError } from '../../../../core/docker/streamError.ts'

/**
 * Returns the cause, such as "its DNS cannot resolve HOST", or null if the pull now succeeds. Never rejects.
 */
export async function explainPullFailure(
  engine: Engine,
  image: string,
  signal: AbortSignal,
): Promise<string | null> {
  const query = { fromImage: /[@:][^/]*$/.test(image) ? image : `${image}:latest` }
  const request = { method: 'POST', path: '/images/create', query, about: `image ${image}` } as const
  const response = await engineRequest(engine, request, signal).catch((error: unknown) => ({
    error: errorMessage(error),
  }))
  const message = parseJsonMessages(response)
    .map(getStreamError)
    .find((each) => each !== null)
  return message ? describePullFailure(message) : null
}

export function describePullFailure(message: string): string {
  const [, unresolvedHost] = /lookup ([^\s:]+)/.exec(message) ?? []
  if (unresolvedHost !== undefined) return `its DNS cannot resolve ${unresolvedHost}`
  const [, unreachableHost] = /dial tcp ([^\s]+): (?:i\/o timeout|connect:)/.exec(message) ?? []
  if (unreachableHost !== undefined) return `it cannot reach the registry at ${unreachableHost}`
  return message.replace(/\.$/, '')
}
