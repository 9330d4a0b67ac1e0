// An error response from the simulated engine, with an HTTP status and Docker's message.

export class DockerApiError extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.name = 'DockerApiError'
    this.status = status
  }
}

/** A swarmkit error, with the gRPC prefix that Docker passes through. */
export function rpcError(
  status: number,
  code:
    | 'Unknown'
    | 'InvalidArgument'
    | 'AlreadyExists'
    | 'FailedPrecondition'
    | 'Unimplemented'
    | 'NotFound'
    | 'Unavailable',
  text: string,
): DockerApiError {
  return new DockerApiError(status, `rpc error: code = ${code} desc = ${text}`)
}
