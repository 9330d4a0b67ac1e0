// A gRPC server on one connection. @grpc/grpc-js writes each message separately and cannot compress responses, which
// makes a context of many small files several times slower to send.
import { once } from 'node:events'
import { createServer, type ServerHttp2Stream } from 'node:http2'
import type { Duplex } from 'node:stream'
import { gzipSync } from 'node:zlib'

export const GRPC_STATUS = { ok: 0, notFound: 5, unimplemented: 12, internal: 13 } as const
const HEADER_BYTES = 5
const MIN_COMPRESSED_BYTES = 512
/** BuildKit sends one header for each source of a `COPY`. */
const MAX_HEADERS = 10_000

export interface GrpcCall {
  /** Returns all values of a request header. */
  metadata(name: string): string[]
  readonly messages: AsyncGenerator<Buffer, void>
  /** Waits while the connection is congested. Throws once the call has ended. */
  send(message: Uint8Array): Promise<void>
}

/** Returns the call's status. */
export type GrpcMethod = (call: GrpcCall) => Promise<keyof typeof GRPC_STATUS>

/** @param methods by path, such as `/grpc.health.v1.Health/Check` */
export function serveGrpc(socket: Duplex, methods: ReadonlyMap<string, GrpcMethod>): void {
  const server = createServer({ maxHeaderListPairs: MAX_HEADERS })
  server.on('stream', (stream: ServerHttp2Stream, headers, _flags, rawHeaders?: string[]) => {
    const metadata = (name: string) =>
      rawHeaders?.filter((_, index) => index % 2 === 1 && rawHeaders[index - 1] === name) ?? []
    void answer(stream, metadata, methods.get(headers[':path'] ?? ''))
  })
  server.emit('connection', socket)
}

async function answer(stream: ServerHttp2Stream, metadata: GrpcCall['metadata'], method?: GrpcMethod) {
  const closed = new AbortController()
  // Docker reports a broken session as a failed build.
  stream.on('error', () => {}).on('close', () => closed.abort())
  if (stream.destroyed) return
  const compresses = metadata('grpc-accept-encoding').join().includes('gzip')
  const headers = { 'content-type': 'application/grpc', ...(compresses && { 'grpc-encoding': 'gzip' }) }
  stream.respond({ ':status': 200, ...headers }, { waitForTrailers: true })
  const send = async (message: Uint8Array): Promise<void> => {
    closed.signal.throwIfAborted()
    const zipped = compresses && message.length >= MIN_COMPRESSED_BYTES && gzipSync(message, { level: 1 })
    const body = zipped && zipped.length < message.length ? zipped : message
    const header = Buffer.alloc(HEADER_BYTES, Number(body === zipped))
    header.writeUInt32BE(body.length, 1)
    if (!stream.write(Buffer.concat([header, body]))) await once(stream, 'drain', { signal: closed.signal })
  }
  const call = { metadata, messages: readMessages(stream), send }
  const status = (await method?.(call).catch(() => 'internal' as const)) ?? 'unimplemented'
  stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': GRPC_STATUS[status] })).end()
}

async function* readMessages(stream: ServerHttp2Stream): AsyncGenerator<Buffer, void> {
  let buffered = Buffer.of()
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    if (chunk instanceof Uint8Array) buffered = Buffer.concat([buffered, chunk])
    while (buffered.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + buffered.readUInt32BE(1)
      if (buffered.length < end) break
      yield buffered.subarray(HEADER_BYTES, end)
      buffered = buffered.subarray(end)
    }
  }
}
