// Calls the REST API as a script would, and checks that every response uses the success or error envelope.
import { expect } from 'vitest'
import { z } from 'zod'
import type { WebHost } from '../../main/server/webServer.ts'
import { sendRequest } from './webHostFixture.ts'

const sentence = z.string().regex(/\S+ \S+/)
const envelope = z.discriminatedUnion('success', [
  z.looseObject({ success: z.literal(true), data: z.any(), count: z.number().int().optional() }),
  z.looseObject({
    success: z.literal(false),
    error: sentence,
    hint: sentence,
    code: z.string().regex(/^[a-z]+(\.[a-zA-Z]+)?$/),
    data: z.any().optional(),
  }),
])

/** A path without a leading slash is relative to /api/swarm. */
export function restClient(host: WebHost) {
  const request = (method: string) => async (path: string, body?: unknown) => {
    const { status, headers, json } = await sendRequest(
      host,
      method,
      path.startsWith('/') ? path : `/api/swarm/${path}`,
      body,
    )
    expect(headers.get('content-type'), `${method} ${path}`).toMatch(/^application\/json/)
    const response = envelope.parse(json)
    expect(response.success, `${method} ${path} ${status}`).toBe(status < 400)
    return { ...response, status }
  }
  return {
    get: request('GET'),
    post: request('POST'),
    put: request('PUT'),
    patch: request('PATCH'),
    delete: request('DELETE'),
  }
}

export type RestClient = ReturnType<typeof restClient>
