// Hosts for a demo connection. One simulated engine serves all nodes, and there are no real servers.
import { createServer } from 'node:http'
import { duplexPair } from 'node:stream'
import { demoNodeHeader } from '../../../shared/swarm/demoNode.ts'
import { AppError } from '../../../shared/errors.ts'
import { askJson } from '../docker/ask.ts'
import { withHeader } from '../docker/dockerClient.ts'
import type { Engine } from '../docker/engine.ts'
import type { Host } from '../hosts/host.ts'

/** @param nodeId null for the node that the cluster connection uses */
export const simulatedHost = (
  address: string,
  nodeId: string | null,
  engine: (signal: AbortSignal) => Promise<Engine>,
): Host => {
  const ownEngine = async (signal: AbortSignal): Promise<Engine> => {
    const own = await engine(signal)
    return nodeId === null ? own : withHeader(own, demoNodeHeader, nodeId)
  }
  return {
    address,
    shell: async () => {
      throw noMachine()
    },
    terminal: async () => {
      throw noMachine()
    },
    connect: async () => {
      const [near, far] = duplexPair()
      page.emit('connection', far)
      return near
    },
    engine: ownEngine,
    simulated: async (what, signal) =>
      askJson(await ownEngine(signal), { path: `/demo/${what}`, about: 'the simulated node' }, signal),
    close: async () => {},
  }
}

/** Served on every port of a simulated container. */
const page = createServer((_request, response) => {
  response.setHeader('Content-Type', 'text/html; charset=utf-8')
  response.end(
    '<!doctype html><title>Demo swarm</title><body style="font: 16px/1.5 system-ui; margin: 4em auto; max-width: 34em">' +
      '<h1>This port is simulated</h1><p>On a real cluster, the application in the container responds here.',
  )
})

const noMachine = (): AppError =>
  new AppError('host.noShell', 'The demo swarm is simulated, so there is no server to run commands on.', {
    hint: 'On a real cluster, this works over SSH. In the demo, you can open a terminal in a task.',
  })
