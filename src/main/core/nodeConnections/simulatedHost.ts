// Hosts for a demo connection. One simulated engine serves all nodes, and there are no real servers.
import { createServer } from 'node:http'
import { duplexPair } from 'node:stream'
import { demoNodeHeader } from '#shared/swarm/demoNode.ts'
import { AppError } from '#shared/errors.ts'
import { requestJson } from '../docker/readRequests.ts'
import { withHeader } from '../docker/transport/dockerClient.ts'
import type { Engine } from '../docker/engine.ts'
import type { Host } from '../hosts/host.ts'

/** @param nodeId null for the node that the cluster connection uses */
export const simulatedHost = (
  address: string,
  nodeId: string | null,
  engine: (signal: AbortSignal) => Promise<Engine>,
): Host => {
  const getNodeEngine = async (signal: AbortSignal): Promise<Engine> => {
    const base = await engine(signal)
    return nodeId === null ? base : withHeader(base, demoNodeHeader, nodeId)
  }
  return {
    address,
    shell: async () => {
      throw createNoShellError()
    },
    terminal: async () => {
      throw createNoShellError()
    },
    connect: async () => {
      const [client, server] = duplexPair()
      placeholderServer.emit('connection', server)
      return client
    },
    engine: getNodeEngine,
    simulated: async (what, signal) =>
      requestJson(
        await getNodeEngine(signal),
        { path: `/demo/${what}`, about: 'the simulated node' },
        signal,
      ),
    close: async () => {},
  }
}

/** Serves a placeholder page for every port of a simulated container. */
const placeholderServer = createServer((_request, response) => {
  response.setHeader('Content-Type', 'text/html; charset=utf-8')
  response.end(
    '<!doctype html><title>Demo swarm</title><body style="font: 16px/1.5 system-ui; margin: 4em auto; max-width: 34em">' +
      '<h1>This port is simulated</h1><p>On a real cluster, the application in the container responds here.',
  )
})

const createNoShellError = (): AppError =>
  new AppError('host.noShell', 'The demo swarm is simulated, so there is no server to run commands on.', {
    hint: 'On a real cluster, this works over SSH. In the demo, you can open a terminal in a task.',
  })
