// Runs the Swarmdeck build under test as a headless child process, and controls it through the REST API. The
// build can come from any checkout.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import type { ActionInput } from '#shared/actions/index.ts'
import type { DestinationDraft } from '#shared/model/data/backupDestination.ts'
import { type BrowserHost, type Folders, readLogFile, startBrowserHost } from '../fixtures/browserHost.ts'
import { type Lab, MANAGER, NODES, retry } from './lab.ts'

/** Must be shorter than the five-minute response timeout of `fetch`. */
export const OPERATION_TIMEOUT_S = 280

export interface Outcome {
  /**
   * `refused` means that Swarmdeck rejected the action before starting it. `interrupted` means that no
   * response arrived, for example because Swarmdeck was killed.
   */
  readonly status: 'succeeded' | 'refused' | 'failed' | 'interrupted' | 'stuck'
  readonly detail: string
}

const envelope = z.object({
  success: z.boolean(),
  data: z.unknown().optional(),
  code: z.string().default(''),
  error: z.string().default(''),
  details: z.object({ operation: z.string().optional() }).nullish(),
  unreached: z.array(z.unknown()).default([]),
})
type Response = z.infer<typeof envelope> & { readonly status: number }

export class Swarmdeck {
  readonly #lab: Lab
  readonly #app: string
  readonly #folders: Folders
  #host: BrowserHost | null = null
  #connectionId = ''

  /** The home and data folders are inside the lab's folder, so they are removed with the lab. */
  constructor(lab: Lab, app: string) {
    this.#lab = lab
    this.#app = app
    this.#folders = { home: join(lab.folder, 'home'), data: join(lab.folder, 'data'), remove() {} }
  }

  get connectionPath(): string {
    return `/api/connections/${this.#connectionId}`
  }

  async start(): Promise<void> {
    // setpriv makes the kernel kill the Swarmdeck process if the test process is killed.
    const headless = join(this.#app, 'out', 'main', 'headless.js')
    const command = ['setpriv', '--pdeathsig=KILL', process.execPath, headless] as const
    // With a key file, the destination's secrets survive a restart.
    const args = ['--key-file', join(this.#folders.home, 'key')]
    this.#host = await startBrowserHost(this.#folders, args, {}, command)
  }

  async kill(): Promise<void> {
    await this.#host?.kill()
  }

  log(): string {
    return readLogFile(this.#folders)
  }

  /** Performs the initial setup: trusts the lab's host keys, then adds the cluster and the backup destination. */
  async install(destination: DestinationDraft): Promise<void> {
    const lab = this.#lab
    const ssh = join(this.#folders.home, '.ssh')
    const key = join(ssh, 'id_ed25519')
    for (const folder of [ssh, this.#folders.data]) mkdirSync(folder, { recursive: true, mode: 0o700 })
    copyFileSync(join(lab.folder, 'id_ed25519'), key)
    const hostKeys = NODES.map(
      (node) => `${lab.address(node)} ${readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')}`,
    )
    writeFileSync(join(ssh, 'known_hosts'), hostKeys.join(''))
    await this.start()
    const endpoint = {
      kind: 'ssh',
      host: lab.address(MANAGER),
      user: 'root',
      auth: { kind: 'key', path: key },
    }
    const connection = await this.data('POST', '/api/connections', { name: 'lab', endpoint })
    this.#connectionId = z.object({ id: z.string() }).parse(connection).id
    await this.data('POST', '/api/backups/destinations', destination)
    await this.waitForNodes()
  }

  async waitForNodes(): Promise<void> {
    await retry(async () => {
      const { success, error, unreached } = await this.#request('GET', '/api/swarm/volumes')
      if (!success || unreached.length > 0)
        throw new Error(`Swarmdeck cannot reach every node: ${error || JSON.stringify(unreached)}`)
    })
  }

  /** Sends a request and returns the response's `data` field. Throws if the request fails. */
  async data(method: string, path: string, body?: unknown): Promise<unknown> {
    const { success, data, code, error } = await this.#request(method, path, body)
    if (!success) throw new Error(`${method} ${path} failed with ${code}: ${error}`)
    return data
  }

  /**
   * Runs an action and waits for it to finish. Only the restore of a lost node sets `acceptDataLoss`, so
   * Swarmdeck must reject any other action that needs this confirmation.
   */
  act(action: ActionInput): Promise<Outcome> {
    return this.change('POST', `/api/actions?wait=${OPERATION_TIMEOUT_S}`, action)
  }

  async change(method: string, path: string, body?: unknown): Promise<Outcome> {
    try {
      return outcomeOf(await this.#request(method, path, body))
    } catch (error) {
      return { status: 'interrupted', detail: String(error) }
    }
  }

  async #request(method: string, path: string, body?: unknown): Promise<Response> {
    if (this.#host === null) throw new Error('Swarmdeck has not been started.')
    const response = await fetch(new URL(path, this.#host.origin), {
      method,
      headers: { authorization: `Bearer ${this.#host.token}`, 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
    return { ...envelope.parse(await response.json()), status: response.status }
  }
}

const operation = z.object({ state: z.string(), detail: z.string() })

function outcomeOf({ success, status, data, code, error, details }: Response): Outcome {
  const started = operation.safeParse(data).data
  if (success) return { status: 'succeeded', detail: started?.detail ?? '' }
  const detail = `${code}: ${error}`
  if (started?.state === 'running') return { status: 'stuck', detail }
  return { status: status === 409 && details?.operation === undefined ? 'refused' : 'failed', detail }
}
