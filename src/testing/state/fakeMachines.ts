// For tests: machines with engines over real sockets, each of which can be broken at any request.
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Dockerode from 'dockerode'
import { AppError } from '../../shared/errors.ts'
import { toSocketPath } from '../../shared/text/localPath.ts'
import type { Host, ShellOptions } from '../../main/core/hosts/host.ts'
import { errorMessage } from '../../shared/util/errorMessage.ts'
import { FakeSwarmApi, Refusal, type FakeMachine } from './fakeSwarmApi.ts'

const senderHeader = 'x-sender'

/** Owns the sockets of all machines. */
export class FakeMachines {
  readonly #api = new FakeSwarmApi()
  /** Each changing request as `machine METHOD /path`, in order. */
  readonly changes: string[] = []
  /** Called with each request, as `machine METHOD /path`, before it is answered: the moment for something to go wrong. */
  meddle: (request: string) => void = () => {}
  /** Whether the program behind a link still runs, by the name that its requests bear. */
  readonly #senders = new Map<string, () => boolean>()
  readonly #servers: Server[] = []
  readonly #folder = mkdtempSync(join(tmpdir(), 'machines-'))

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

  /** As a link to that machine would be: by the host name of its endpoint. @param alive of the program that uses it */
  host(name: string, alive: () => boolean = () => true): Host {
    const machine = this.machine(name)
    const check = (): void => {
      if (!alive()) throw new AppError('cancelled', 'That program ended.')
      if (machine.dead) throw new AppError('ssh.unreachable', `${name} does not answer.`)
    }
    const ask = async (script: string, options: ShellOptions): Promise<string> => {
      check()
      options.signal.throwIfAborted()
      return machine.shell(script, options)
    }
    const sender = String(this.#senders.size)
    this.#senders.set(sender, alive)
    const docker = new Dockerode({ socketPath: this.#socketOf(name), headers: { [senderHeader]: sender } })
    return {
      address: `root@${name}`,
      engine: async (signal) => {
        signal.throwIfAborted()
        check()
        return { docker, apiVersion: '1.41', engineVersion: '20.10.24' }
      },
      shell: async () => ({
        run: async (script, options) => ({ code: 0, stdout: await ask(script, options), stderr: '' }),
        must: ask,
        bytes: () => {
          throw new Error('not asked here')
        },
      }),
      close: async () => {},
    }
  }

  /** `m1 manager`, `m4 worker drain zone=b`, … of the swarm that this machine is in; what else is in it besides. */
  picture(name: string): { nodes: string[]; networks: string[]; services: string[] } {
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

  /** Puts it into a swarm of its own that nobody here knows. */
  makeForeign(name: string): void {
    this.#api.init(this.machine(name), {})
  }

  async close(): Promise<void> {
    for (const server of this.#servers) server.closeAllConnections()
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))))
    rmSync(this.#folder, { recursive: true, force: true })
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
      unheard: 0,
      lonely: false,
      peerless: false,
      shell: async () => '',
    }
    this.#api.machines.set(name, machine)
    const server = createServer((request, response) => void this.#respond(machine, request, response))
    await new Promise<void>((resolve) => server.listen(this.#socketOf(name), resolve))
    this.#servers.push(server)
  }

  readonly #socketOf = (name: string): string =>
    toSocketPath(join(this.#folder, `${name}.sock`), process.platform)

  async #respond(machine: FakeMachine, request: IncomingMessage, response: ServerResponse): Promise<void> {
    let text = ''
    request.setEncoding('utf8')
    for await (const chunk of request) text += String(chunk)
    // A program that was killed sends nothing any more, though here its code runs on.
    const alive = this.#senders.get(String(request.headers[senderHeader]))
    if (alive?.() === false) return void request.socket.destroy()
    const url = new URL(request.url ?? '/', 'http://engine')
    const path = decodeURIComponent(url.pathname)
    const method = request.method ?? 'GET'
    this.meddle(`${machine.name} ${method} ${path}`)
    const { fault } = machine
    const hit = fault !== null && fault.path.test(`${method} ${path}`)
    if (hit) machine.fault = null
    try {
      if (machine.dead) return void request.socket.destroy()
      if (hit && !fault.after) {
        if (fault.status === undefined) return void request.socket.destroy()
        throw new Refusal(fault.status, fault.message)
      }
      if (method !== 'GET' && !path.includes('/exec')) this.changes.push(`${machine.name} ${method} ${path}`)
      const body: unknown = text === '' ? {} : JSON.parse(text)
      const answer = this.#api.answer(machine, method, path, url.searchParams, body)
      if (hit) return void request.socket.destroy()
      response.writeHead(method === 'POST' && path.endsWith('create') ? 201 : 200, {
        'Content-Type': 'application/json',
      })
      response.end(
        typeof answer === 'string' && path.startsWith('/exec') ? framed(answer) : JSON.stringify(answer),
      )
    } catch (error) {
      const status = error instanceof Refusal ? error.status : 500
      response.writeHead(status, { 'Content-Type': 'application/json' })
      response.end(JSON.stringify({ message: errorMessage(error) }))
    }
  }
}

/** As an engine sends what a program without a terminal prints. */
function framed(text: string): Buffer {
  const head = Buffer.alloc(8)
  head[0] = 1
  head.writeUInt32BE(Buffer.byteLength(text), 4)
  return Buffer.concat([head, Buffer.from(text)])
}
