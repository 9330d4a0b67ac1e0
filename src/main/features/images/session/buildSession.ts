// BuildKit requests the context's files, registry credentials and build secrets from its client through a session.
// Docker upgrades the POST /session connection to HTTP/2, and Swarmdeck then acts as a gRPC server on it.
import { randomUUID } from 'node:crypto'
import protobuf from 'protobufjs/minimal.js'
import { openSessionSocket } from '#core/docker/api/builds.ts'
import type { Engine } from '#core/docker/engine.ts'
import { serveGrpc, type GrpcMethod } from './grpcServer.ts'
import { decodeFields, textOf } from './protobufFields.ts'

export interface SessionProviders {
  /** Returns the credentials for a host such as `registry-1.docker.io`. Null makes BuildKit pull anonymously. */
  login(host: string): { readonly username: string; readonly password: string } | null
  /** Takes the ID from `RUN --mount=type=secret,id=…`. Returns null for an unknown secret. */
  secret(id: string): string | Buffer | null
  readonly syncFiles: GrpcMethod
  /** BuildKit keeps one copy of the files for each key. */
  readonly sharedKey: string
}

export interface BuildSession {
  readonly id: string
  close(): void
}

/**
 * BuildKit needs a session to pull from any registry that uses token authentication, even for an anonymous pull.
 * Returns null if Docker does not support the deprecated POST /session.
 */
export async function openBuildSession(
  engine: Engine,
  providers: SessionProviders,
  signal: AbortSignal,
): Promise<BuildSession | null> {
  const methods = new Map(
    Object.entries({
      '/grpc.health.v1.Health/Check': unary(() => new protobuf.Writer().uint32(8).uint32(1)),
      '/moby.filesync.v1.FileSync/DiffCopy': providers.syncFiles,
      '/moby.filesync.v1.Auth/Credentials': unary((host) => {
        const credentials = providers.login(host)
        const response = new protobuf.Writer()
        return credentials === null
          ? response
          : response.uint32(10).string(credentials.username).uint32(18).string(credentials.password)
      }),
      '/moby.buildkit.secrets.v1.Secrets/GetSecret': unary((id) => {
        const secret = providers.secret(id)
        return secret === null ? null : new protobuf.Writer().uint32(10).bytes(Buffer.from(secret))
      }),
    }),
  )
  const id = randomUUID()
  const session = { id, sharedKey: providers.sharedKey, methods: [...methods.keys()] }
  const socket = await openSessionSocket(engine, session, signal).catch((error: unknown) => {
    if (error instanceof Error && 'statusCode' in error && error.statusCode === 404) return null
    throw error
  })
  if (socket === null) return null
  serveGrpc(socket, methods)
  return { id, close: () => socket.destroy() }
}

/** @param respond receives the request's first field. Returns the response, or null if there is no such item. */
const unary =
  (respond: (text: string) => protobuf.Writer | null): GrpcMethod =>
  async (call) => {
    const { value } = await call.messages.next()
    const response = respond(textOf(decodeFields(value ?? Buffer.of())[1]))
    if (response === null) return 'notFound'
    await call.send(response.finish())
    return 'ok'
  }
