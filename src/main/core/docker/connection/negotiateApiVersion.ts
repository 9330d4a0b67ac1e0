// Docker API version negotiation and ping.
import http from 'node:http'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { tryParseJson } from '../../platform/tryParseJson.ts'
import { compareVersions } from '#shared/util/compareVersions.ts'

/** The API version of Docker 20.10. Older versions do not support `GET /services?status=true`. */
export const MIN_API_VERSION = '1.41'
export const MAX_API_VERSION = '1.52'

const versionRecord = z.object({
  Version: z.string(),
  ApiVersion: z.string().regex(/^\d+\.\d+$/),
  MinAPIVersion: z.string().optional(),
})

export interface NegotiatedVersions {
  readonly apiVersion: string
  readonly engineVersion: string
}

/**
 * Calls `GET /version` and picks the highest API version that both Docker and Swarmdeck support.
 * Throws AppError `docker.tooOld`, `docker.tooNew` or `docker.notAnEngine`. Socket errors are
 * passed on.
 */
export async function negotiate(agent: http.Agent, signal: AbortSignal): Promise<NegotiatedVersions> {
  const response = await get(agent, '/version', signal)
  const parsed = versionRecord.safeParse(response.status === 200 ? tryParseJson(response.body) : null)
  if (!parsed.success) {
    const description =
      response.status === 200
        ? 'an invalid Docker API response'
        : `HTTP status ${response.status} instead of a Docker API response`
    throw new AppError('docker.notAnEngine', `The host returned ${description}.`, {
      details: { status: response.status },
    })
  }
  return selectApiVersion(parsed.data)
}

export function selectApiVersion(engine: {
  Version: string
  ApiVersion: string
  MinAPIVersion?: string | undefined
}): NegotiatedVersions {
  const { Version: engineVersion, ApiVersion: newest, MinAPIVersion: oldest } = engine
  const details = { engineVersion, apiVersion: newest, minApiVersion: oldest ?? null }
  if (compareVersions(newest, MIN_API_VERSION) < 0)
    throw new AppError(
      'docker.tooOld',
      `Docker ${engineVersion} only supports API versions up to ${newest}. Swarmdeck requires ${MIN_API_VERSION} or newer.`,
      { details },
    )
  if (oldest && compareVersions(oldest, MAX_API_VERSION) > 0)
    throw new AppError(
      'docker.tooNew',
      `Docker ${engineVersion} requires API ${oldest} or newer. This version of Swarmdeck supports up to ${MAX_API_VERSION}.`,
      { details },
    )
  return {
    apiVersion: compareVersions(newest, MAX_API_VERSION) < 0 ? newest : MAX_API_VERSION,
    engineVersion,
  }
}

/** Sends `GET /_ping` and returns the round-trip time in milliseconds. */
export async function ping(agent: http.Agent, signal: AbortSignal): Promise<number> {
  const start = performance.now()
  const { status } = await get(agent, '/_ping', signal)
  if (status !== 200)
    throw new AppError('docker.notRunning', `Docker responded to a ping with HTTP status ${status}.`)
  return performance.now() - start
}

function get(
  agent: http.Agent,
  path: string,
  signal: AbortSignal,
): Promise<{ status: number; body: string }> {
  return new Promise((resolve, reject) => {
    const request = http.get(
      { agent, path, signal, socketPath: 'link', headers: { host: 'docker' } },
      (response) => {
        let body = ''
        response.setEncoding('utf8')
        response.on('data', (chunk: string) => {
          body += chunk
          if (body.length > 1_000_000)
            request.destroy(new AppError('docker.notAnEngine', 'The response is too large.'))
        })
        response.on('error', reject)
        response.on('end', () => resolve({ status: response.statusCode ?? 0, body }))
      },
    )
    request.on('error', (error) => {
      const isParseError = 'code' in error && String(error.code).startsWith('HPE_')
      reject(
        isParseError
          ? new AppError('docker.notAnEngine', 'The host did not return an HTTP response.', { cause: error })
          : error,
      )
    })
  })
}
