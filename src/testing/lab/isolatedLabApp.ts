// Runs the complete app against a test swarm that is not shared with other test files. The app can connect to
// any node, and can be restarted with the same data folder.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import { AppError } from '#shared/errors.ts'
import type { HandlerContext } from '#shared/contract/index.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { type Operation } from '#shared/state/operation.ts'
import type { Recovery } from '#shared/model/swarm/swarm.ts'
import { testApp, type TestApp } from '../appFixture.ts'
import { formatOperation } from './labApp.ts'

export interface LabInstance {
  readonly app: TestApp
  readonly context: HandlerContext
  readonly logged: readonly string[]
  /** Trusts each node's host key at its current address. */
  trustHosts(): Promise<void>
  /** Trusts the host keys, saves a connection to the given node, and returns its ID. */
  connect(node: string, user?: 'root' | 'admin'): Promise<string>
  preview(connectionId: string, input: ActionInput): ReturnType<TestApp['handlers']['actions']['preview']>
  run(connectionId: string, input: ActionInput): Promise<Operation>
  until(operation: Operation, done: (now: Operation) => boolean, timeoutMs?: number): Promise<Operation>
  runToEnd(connectionId: string, input: ActionInput, timeoutMs?: number): Promise<Operation>
  stop(operation: Operation): Promise<Operation>
  recovery(connectionId: string): Promise<Recovery>
  close(): Promise<unknown>
}

export const freshFolder = (): string => mkdtempSync(join(tmpdir(), 'swarmdeck-raft-'))
export const removeFolder = (folder: string): void => rmSync(folder, { recursive: true, force: true })

/** @param folder the data folder. Reuse it to simulate a restart. */
export async function startLabInstance(
  lab: Pick<FreshLab, 'folder' | 'address' | 'ssh' | 'lab'>,
  folder: string,
  deps: Parameters<typeof testApp>[0] = {},
): Promise<LabInstance> {
  const app = await testApp({ dataDir: folder, homeDir: folder, ...deps })
  const { context, logged } = app
  const { connections, actions, swarm } = app.handlers
  const trustHosts = async (): Promise<void> => {
    for (const node of (await lab.lab('status')).split('\n').map((line) => line.split('\t')[0] ?? '')) {
      if (node === '') continue
      const [type = '', base64 = ''] = readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8').split(' ')
      const key = { host: lab.address(node), port: 22, key: `${type} ${base64}`, remember: 'app' } as const
      await connections.trustHostKey(key, context)
    }
  }
  // These tests restart Docker often, which drops the connection. Retry until it is back, as a user would.
  const run = async (connectionId: string, input: ActionInput): Promise<Operation> => {
    const deadline = Date.now() + 150_000
    for (;;) {
      try {
        return await actions.run({ connectionId, action: action.parse(input) }, context)
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'link.lost' || Date.now() > deadline) throw error
      }
      await new Promise((resolve) => setTimeout(resolve, 500))
    }
  }
  const until: LabInstance['until'] = async (operation, done, timeoutMs = 120_000) => {
    const deadline = Date.now() + timeoutMs
    for (;;) {
      const now = await actions.get({ operationId: operation.id }, context)
      if (done(now)) return now
      if (Date.now() > deadline || now.state !== 'running')
        throw new Error(`${now.state}: ${now.detail}\n${formatOperation(now)}`)
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
  }
  return {
    app,
    context,
    logged,
    trustHosts,
    connect: async (node, user) => {
      await trustHosts()
      const saved = (await connections.list(undefined, context)).find(({ name }) => name === node)
      const draft = { name: node, readOnly: false, endpoint: lab.ssh(node, user) }
      return (saved ?? (await connections.add(draft, context))).id
    },
    preview: (connectionId, input) => actions.preview({ connectionId, action: action.parse(input) }, context),
    run,
    until,
    runToEnd: async (connectionId, input, timeoutMs = 180_000) =>
      until(await run(connectionId, input), ({ state }) => state !== 'running', timeoutMs),
    stop: async (operation) => {
      await actions.detach({ operationId: operation.id }, context)
      return until(operation, ({ state }) => state !== 'running')
    },
    recovery: (connectionId) => swarm.recovery({ connectionId }, context),
    close: () => app.close(),
  }
}

/** Returns a predicate that is true while the operation is running a step with a matching title. */
export const atStep =
  (title: RegExp) =>
  ({ steps }: Operation): boolean =>
    steps.some((step) => step.state === 'running' && title.test(step.title))
