// Streaming calls for builds and pushes. They reject with Docker's original error.
import type { IncomingMessage } from 'node:http'
import { Duplex, type Readable } from 'node:stream'
import type { Engine } from '../engine.ts'
import { isResponse } from '../readRequests.ts'

export const startBuild = (
  engine: Engine,
  context: Readable | Buffer,
  signal: AbortSignal,
  query: DialOptions['options'],
): Promise<IncomingMessage> => openStream(engine, { path: '/build?', options: query, file: context }, signal)

export const startPush = (
  engine: Engine,
  name: string,
  signal: AbortSignal,
  { tag, registryAuth }: { readonly tag: string; readonly registryAuth: string },
): Promise<IncomingMessage> =>
  openStream(
    engine,
    { path: `/images/${name}/push?`, options: { tag }, authconfig: { base64: registryAuth } },
    signal,
  )

export const openSessionSocket = (
  engine: Engine,
  {
    id,
    sharedKey,
    methods,
  }: { readonly id: string; readonly sharedKey: string; readonly methods: readonly string[] },
  signal: AbortSignal,
): Promise<Duplex> =>
  new Promise((resolve, reject) => {
    engine.docker.modem.dial(
      {
        method: 'POST',
        path: '/session',
        headers: {
          Upgrade: 'h2c',
          'X-Docker-Expose-Session-Uuid': id,
          'X-Docker-Expose-Session-Name': 'swarmdeck',
          'X-Docker-Expose-Session-Sharedkey': sharedKey,
          'X-Docker-Expose-Session-Grpc-Method': [...methods],
        },
        // Send an empty body with a known length. With chunked encoding, Docker would read the final chunk as HTTP/2 data.
        file: Buffer.alloc(0),
        hijack: true,
        abortSignal: signal,
        statusCodes: { 101: true },
      },
      (error: unknown, socket: unknown) => {
        if (socket instanceof Duplex) resolve(socket)
        else reject(error instanceof Error ? error : new Error('Docker did not open a session'))
      },
    )
  })

interface DialOptions {
  readonly path: string
  readonly options: Readonly<Record<string, string | boolean>>
  readonly file?: Readable | Buffer
  readonly authconfig?: { readonly base64: string }
}

function openStream(engine: Engine, dial: DialOptions, signal: AbortSignal): Promise<IncomingMessage> {
  signal.throwIfAborted()
  return new Promise((resolve, reject) => {
    engine.docker.modem.dial(
      {
        method: 'POST',
        ...dial,
        options: { ...dial.options },
        abortSignal: signal,
        isStream: true,
        statusCodes: { 200: true },
      },
      (error: unknown, response: unknown) => {
        if (error !== null && error !== undefined)
          reject(error instanceof Error ? error : new Error('the request failed', { cause: error }))
        else if (isResponse(response)) resolve(response)
        else reject(new Error('Docker did not return a stream'))
      },
    )
  })
}
