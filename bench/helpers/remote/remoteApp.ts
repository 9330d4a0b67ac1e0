// The built browser host, connected to the lab. It runs in its own process, so that its memory can be measured.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createTempFolders, type Folders, startBrowserHost } from '../../../e2e/fixtures/browserHost.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { type Client, contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import type { Operation } from '#shared/state/operation.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { NODES, type RemoteLab, TIMEOUT_MS } from './remoteLab.ts'

export interface RemoteApp {
  readonly client: Client
  readonly connectionId: string
  readonly folders: Folders
  /** Runs an action to its end, and rejects unless it succeeds. Resolves to the seconds of each step, by title. */
  run(input: ActionInput): Promise<ReadonlyMap<string, number>>
  /** Restores the newest backup of a volume into a new volume. */
  restore(name: string, into: { readonly volume: string; readonly node: string }): Promise<unknown>
  /** Returns the largest resident set since the last call, or since the start. */
  takePeakMemory(): number
  /** Stops the process, but keeps its folders. */
  stop(): Promise<unknown>
}

/** Creates a home folder with the lab's SSH key and host keys, and an empty data folder. */
export function createLabHome(lab: RemoteLab) {
  const folders = createTempFolders()
  const key = join(folders.home, '.ssh', 'id_ed25519')
  copyFileSync(join(lab.folder, 'id_ed25519'), key)
  const hostKeys = NODES.map(
    (node) => `${lab.address(node)} ${readFileSync(join(lab.folder, `node${node}`, 'host_key.pub'), 'utf8')}`,
  )
  writeFileSync(join(folders.home, '.ssh', 'known_hosts'), hostKeys.join(''))
  return { folders, key }
}

/** Runs `work` with a new process and data folder, once Swarmdeck has connected to every node. */
export async function withApp<T>(lab: RemoteLab, work: (app: RemoteApp) => Promise<T>): Promise<T> {
  const { folders, key } = createLabHome(lab)
  const host = await startBrowserHost(folders)
  try {
    const client = createClient(
      contract,
      await openWebSocketTransport(host.token, new AbortController().signal, host.origin),
    )
    const { id: connectionId } = await client.connections.add({
      name: 'lab',
      endpoint: { kind: 'ssh', host: lab.address(1), user: 'root', auth: { kind: 'key', path: key } },
    })
    await client.nodes.list({ connectionId })
    const { nodes } = await lastOf(client.volumes.read({ connectionId }))
    for (const { error } of nodes) if (error !== null) throw new Error(error.message)
    const run = (input: ActionInput) => runToEnd(client, connectionId, input)
    return await work({
      client,
      connectionId,
      folders,
      run,
      async restore(name, into) {
        const { data } = await lastOf(client.backups.read({ connectionId }))
        const [backup] = data.find((each) => each.name === name)?.copies ?? []
        if (backup === undefined) throw new Error(`${name} has no backup.`)
        const { destination, path } = backup
        return run({
          kind: 'backup.restore',
          destination,
          copy: path,
          name,
          into: { kind: 'newVolume', ...into },
        })
      },
      takePeakMemory() {
        const kibibytes = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${host.pid}/status`, 'utf8'))?.[1]
        // Writing 5 resets VmHWM.
        writeFileSync(`/proc/${host.pid}/clear_refs`, '5')
        return 1024 * Number(kibibytes)
      },
      stop: () => host.stop(),
    })
  } finally {
    await host.stop()
    folders.remove()
  }
}

async function lastOf<T>(stream: AsyncIterable<T>): Promise<T> {
  let last: T | undefined
  for await (const item of stream) last = item
  if (last === undefined) throw new Error('The stream was empty.')
  return last
}

async function runToEnd(
  client: Client,
  connectionId: string,
  input: ActionInput,
): Promise<Map<string, number>> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const stepSeconds = new Map<string, number>()
  const start = performance.now()
  let operation: Operation = await client.actions.run(
    { connectionId, action: action.parse(input) },
    { signal },
  )
  const acceptSeconds = (performance.now() - start) / 1000
  while (operation.state === 'running' && !signal.aborted) {
    const step = operation.steps.find(({ state }) => state === 'running')?.title ?? operation.title
    const polledAt = performance.now()
    await pause(100)
    operation = await client.actions.get({ operationId: operation.id })
    stepSeconds.set(step, (stepSeconds.get(step) ?? 0) + (performance.now() - polledAt) / 1000)
  }
  if (operation.state !== 'converged')
    throw new Error(
      `${operation.title}: ${operation.state}: ${operation.detail}\n${formatOperation(operation)}`,
    )
  if (process.env['BENCH_STEPS'])
    for (const [title, seconds] of [[`Accept ${input.kind}`, acceptSeconds] as const, ...stepSeconds])
      console.log(`  ${seconds.toFixed(1)} s: ${title}`)
  return stepSeconds
}
