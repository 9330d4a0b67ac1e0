// Creates dockerode clients that use only the given HTTP agent. Workarounds for dockerode's types belong here.
import http from 'node:http'
import Dockerode from 'dockerode'
import type { Engine } from '../engine.ts'

/**
 * @param agent provides the sockets, so dockerode never opens a connection itself
 * @param apiVersion for example `1.45`
 */
export function createDockerClient(agent: http.Agent, apiVersion: string): Dockerode {
  const options = { protocol: 'http', socketPath: 'link', version: `v${apiVersion}`, agent } as const
  return withoutDockerHost(() => new Dockerode(options))
}

/** Returns an engine that shares the connection and adds a header to every request. */
export function withHeader(engine: Engine, name: string, value: string): Engine {
  const docker = createDockerClient(new http.Agent(), engine.apiVersion)
  docker.modem.dial = (options, callback) =>
    engine.docker.modem.dial({ ...options, headers: { ...options.headers, [name]: value } }, callback)
  return { ...engine, docker }
}

/**
 * Unsets DOCKER_HOST while `make` runs. Otherwise, dockerode would use that variable instead of our options,
 * and would throw if its value is malformed.
 */
function withoutDockerHost<T>(make: () => T): T {
  const saved = process.env['DOCKER_HOST']
  delete process.env['DOCKER_HOST']
  try {
    return make()
  } finally {
    if (saved !== undefined) process.env['DOCKER_HOST'] = saved
  }
}
