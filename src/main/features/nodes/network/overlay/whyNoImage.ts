// Swarm reports only that an image is missing. Pulling it directly on the node reveals the cause.
import { errorMessage } from '../../../../../shared/util/errorMessage.ts'
import type { Engine } from '../../../../core/docker/engine.ts'
import { engineRequest, messagesIn } from '../../../../core/docker/engineRequest.ts'
import { streamFailure } from '../../../../core/docker/streamFailure.ts'

/** @returns the cause as a clause, or null if the pull now succeeds. Never rejects. */
export async function whyNoImage(engine: Engine, image: string, signal: AbortSignal): Promise<string | null> {
  const query = { fromImage: /[@:][^/]*$/.test(image) ? image : `${image}:latest` }
  const request = { method: 'POST', path: '/images/create', query, about: `image ${image}` } as const
  const said = await engineRequest(engine, request, signal).catch((error: unknown) => ({
    error: errorMessage(error),
  }))
  const words = messagesIn(said)
    .map(streamFailure)
    .find((each) => each !== null)
  return words ? pullFailureInWords(words) : null
}

export function pullFailureInWords(words: string): string {
  const [, unknown] = /lookup ([^\s:]+)/.exec(words) ?? []
  if (unknown !== undefined) return `its DNS cannot resolve ${unknown}`
  const [, silent] = /dial tcp ([^\s]+): (?:i\/o timeout|connect:)/.exec(words) ?? []
  if (silent !== undefined) return `it cannot reach the registry at ${silent}`
  return words.replace(/\.$/, '')
}
