// Simulates several servers for tests of swarm setup. Each server has its own fake Docker daemon.
import Dockerode from 'dockerode'
import { AppError } from '#shared/errors.ts'
import type { Host, ShellOptions } from '#core/hosts/host.ts'
import { fakeEngine, type FakeEngine, type FakeRequest, type FakeResponse } from './fakeEngine.ts'
import { simulateMeshHost } from './fakeMesh.ts'
import { MachinesApi, type FakeMachine } from './fakeSwarmJoinApi.ts'

const senderHeader = 'x-sender'

export class FakeMachines {
  readonly #api = new MachinesApi()
  /** The write requests that the servers received, in order. For example, `m1 POST /swarm/init`. */
  readonly changes: string[] = []
  /** Called before each request is handled, with a description such as `m1 GET /info`. */
  onRequest: (request: string) => void = () => {}
  /**
   * Maps a simulated client's `x-sender` header to a function that returns false once the client has crashed.
   */
  readonly #senders = new Map<string, () => boolean>()
  readonly #engines = new Map<string, FakeEngine>()

  static async of(count: number): Promise<FakeMachines> {
    const all = new FakeMachines()
    for (let n = 1; n <= count; n += 1) await all.#add(`m${n}`, `10.0.0.${n}`)
    return all
  }

  get machines(): ReadonlyMap<string, FakeMachine> {
    return this.#api.machines
  }

  machine(name: string): FakeMachine {
    return this.#api.machine(name)
  }

  /** @param alive a test can return false from this function to simulate a crash of Swarmdeck */
  host(name: string, alive: () => boolean = () => true): Host {
    const machine = this.machine(name)
    const fake = this.#engines.get(name)
    if (fake === undefined) throw new Error(`${name} has no engine`)
    const check = (): void => {
      if (!alive()) throw new AppError('cancelled', 'The client process has exited.')
      if (machine.dead) throw new AppError('ssh.unreachable', `${name} is not responding.`)
    }
    const runScript = async (script: string, options: ShellOptions): Promise<string> => {
      check()
      options.signal.throwIfAborted()
      return simulateMeshHost(machine, script) ?? machine.shell(script, options)
    }
    const sender = String(this.#senders.size)
    this.#senders.set(sender, alive)
    const docker = new Dockerode({ socketPath: fake.socketPath, headers: { [senderHeader]: sender } })
    return {
      address: `root@${name}`,
      engine: async (signal) => {
        signal.throwIfAborted()
        check()
        return { docker, apiVersion: '1.41', engineVersion: '20.10.24' }
      },
      shell: async () => ({
        run: async (script, options) => ({ code: 0, stdout: await runScript(script, options), stderr: '' }),
        runOrThrow: runScript,
        bytes: () => {
          throw new Error('not supported by this fake')
        },
      }),
      close: async () => {},
    }
  }

  /** Lists the objects in this server's swarm. Nodes look like `m1 manager` or `m4 worker drain zone=b`. */
  describeSwarm(name: string): { nodes: string[]; networks: string[]; services: string[] } {
    const { swarm } = this.machine(name)
    if (swarm === null) return { nodes: [], networks: [], services: [] }
    const nodes = [...swarm.nodes.values()].map(({ machine, role, availability, labels, id }) => {
      const member = this.machine(machine)
      const gone = member.nodeId === id && !member.dead ? '' : 'down'
      const pairs = Object.entries(labels).map((pair) => pair.join('='))
      return [machine, role, availability === 'active' ? '' : availability, ...pairs, gone]
        .filter(Boolean)
        .join(' ')
    })
    return {
      nodes: nodes.sort(),
      networks: [...swarm.networks.values()].map(({ spec }) => spec.Name).sort(),
      services: [...swarm.services.values()].map(({ spec }) => spec.Name).sort(),
    }
  }

  /** Puts the machine into a separate, unrelated swarm. */
  makeForeign(name: string): void {
    this.#api.init(this.machine(name), {})
  }

  async close(): Promise<void> {
    await Promise.all([...this.#engines.values()].map((fake) => fake.close()))
  }

  async #add(name: string, address: string): Promise<void> {
    const machine: FakeMachine = {
      name,
      address,
      state: 'inactive',
      nodeId: null,
      swarm: null,
      dead: false,
      fault: null,
      overlayFailures: 0,
      isolated: false,
      lacksOverlays: false,
      shell: async () => '',
    }
    this.#api.machines.set(name, machine)
    this.#engines.set(name, await fakeEngine((request) => this.#respond(machine, request)))
  }

  #respond(machine: FakeMachine, { method, path, query, headers, body }: FakeRequest): FakeResponse {
    // After a simulated crash, the client's code keeps running in the test process. Drop its requests,
    // because a client that had really crashed could not send any.
    if (this.#senders.get(String(headers[senderHeader]))?.() === false) return { disconnect: true }
    const line = `${method} ${path}`
    this.onRequest(`${machine.name} ${line}`)
    const fault = machine.fault?.path.test(line) ? machine.fault : null
    if (fault) machine.fault = null
    if (machine.dead) return { disconnect: true }
    if (fault && !fault.after) return fault.response
    if (method !== 'GET' && !path.includes('/exec')) this.changes.push(`${machine.name} ${line}`)
    const result = this.#api.respond(machine, method, path, query, body)
    if (fault) return fault.response
    return {
      status: method === 'POST' && path.endsWith('create') ? 201 : 200,
      body: typeof result === 'string' && path.startsWith('/exec') ? toStdoutFrame(result) : result,
    }
  }
}

/** Wraps text in a stdout frame of Docker's multiplexed stream. */
function toStdoutFrame(text: string): Buffer {
  const head = Buffer.alloc(8)
  head[0] = 1
  head.writeUInt32BE(Buffer.byteLength(text), 4)
  return Buffer.concat([head, Buffer.from(text)])
}
