// BuildKit requests registry credentials and build secrets from its client through a session. Docker upgrades
// the POST /session connection to HTTP/2. Swarmdeck then acts as a gRPC server on that connection and provides
// moby.filesync.v1.Auth and moby.buildkit.secrets.v1.Secrets.
import { randomUUID } from 'node:crypto'
import { Server, ServerCredentials, status, type handleUnaryCall } from '@grpc/grpc-js'
import protobuf from 'protobufjs/minimal.js'
import type { Engine } from '../../core/docker/engine.ts'
import { openSessionSocket } from '../../core/docker/api/builds.ts'

export interface SessionProviders {
  /** Returns the credentials for a host such as `registry-1.docker.io`. Null makes BuildKit pull anonymously. */
  login(host: string): { readonly username: string; readonly password: string } | null
  /** Takes the ID from `RUN --mount=type=secret,id=…`. Returns null for an unknown secret. */
  secret(id: string): string | Buffer | null
}

export interface BuildSession {
  readonly id: string
  close(): void
}

/**
 * Opens a BuildKit session. BuildKit needs one to pull from any registry that uses token authentication, even
 * for an anonymous pull. Returns null if Docker does not support the deprecated POST /session.
 */
export async function openBuildSession(
  engine: Engine,
  providers: SessionProviders,
  signal: AbortSignal,
): Promise<BuildSession | null> {
  const server = new Server()
  const methods = [
    addMethod(server, 'grpc.health.v1.Health', 'Check', () => new protobuf.Writer().uint32(8).uint32(1)),
    addMethod(server, 'moby.filesync.v1.Auth', 'Credentials', (host) => {
      const credentials = providers.login(host)
      const response = new protobuf.Writer()
      return credentials === null
        ? response
        : response.uint32(10).string(credentials.username).uint32(18).string(credentials.password)
    }),
    addMethod(server, 'moby.buildkit.secrets.v1.Secrets', 'GetSecret', (id) => {
      const secret = providers.secret(id)
      return secret === null ? null : new protobuf.Writer().uint32(10).bytes(Buffer.from(secret))
    }),
  ]
  const id = randomUUID()
  const socket = await openSessionSocket(engine, id, methods, signal).catch((error: unknown) => {
    if (error instanceof Error && 'statusCode' in error && error.statusCode === 404) return null
    throw error
  })
  if (socket === null) {
    server.forceShutdown()
    return null
  }
  server.createConnectionInjector(ServerCredentials.createInsecure()).injectConnection(socket)
  return {
    id,
    close: () => {
      server.forceShutdown()
      socket.destroy()
    },
  }
}

/**
 * Registers a unary gRPC method and returns its path.
 * @param respond Receives the request's first string field. Returns the response, or null to send NOT_FOUND.
 */
function addMethod(
  server: Server,
  service: string,
  name: string,
  respond: (text: string) => protobuf.Writer | null,
): string {
  const path = `/${service}/${name}`
  const handle: handleUnaryCall<TextRequest, Buffer> = ({ request: { text } }, reply) => {
    const found = respond(text)
    if (found === null) reply({ code: status.NOT_FOUND, details: `${text} was not provided` })
    else reply(null, Buffer.from(found.finish()))
  }
  server.addService(
    {
      [name]: {
        path,
        requestStream: false,
        responseStream: false,
        requestSerialize: ({ text }: TextRequest) => Buffer.from(text),
        requestDeserialize: decodeFirstString,
        responseSerialize: (value: Buffer) => value,
        responseDeserialize: (value: Buffer) => value,
      },
    },
    { [name]: handle },
  )
  return path
}

/** Wraps the string in an object, because gRPC treats an empty string as a missing message. */
interface TextRequest {
  readonly text: string
}

function decodeFirstString(message: Buffer): TextRequest {
  const reader = protobuf.Reader.create(message)
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (tag === 10) return { text: reader.string() }
    reader.skipType(tag & 7)
  }
  return { text: '' }
}
