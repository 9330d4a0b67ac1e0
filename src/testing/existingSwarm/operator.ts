// Makes changes through Swarmdeck, as a user who accepts no risk. A refused or failed change fails the test at its
// end, so that one run reports them all.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { ActionPreview } from '#shared/state/operation.ts'
import { keychain } from '../appFixture.ts'
import { connectTestApp, formatOperation, type LabApp } from '../lab/labApp.ts'
import { clientOf } from '../storage/volumeMigrationFixture.ts'
import { formatStackFile, type StackName } from './stacks.ts'

const CHANGE_TIMEOUT_MS = 200_000

export interface Operator extends LabApp {
  /** The actions that have succeeded. */
  readonly changes: readonly ActionInput[]
  /** Resolves to null if the action was refused. */
  change(action: ActionInput): Promise<ActionPreview | null>
  /** Resolves to the names of the objects that the plan changes. */
  deploy(stack: StackName, image?: string): Promise<string[]>
}

/** @param nodes the nodes that the app can log in to */
export async function connectOperator(lab: FreshLab, nodes: readonly string[]): Promise<Operator> {
  const readKey = (node: string) => ({
    host: lab.address(node),
    port: 22,
    key: readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')
      .split(' ', 2)
      .join(' '),
  })
  const deck = await connectTestApp(
    () => lab.ssh('node1'),
    () => nodes.map(readKey),
    true,
    {
      secrets: keychain,
      siteChecks: { resolve: async () => ({ address: lab.address('node1') }) },
      fetch: async (url, request) => {
        if (new URL(new Request(url).url).hostname !== '127.0.0.1') throw new TypeError('fetch failed')
        return fetch(url, request)
      },
    },
  )
  const changes: ActionInput[] = []
  const change: Operator['change'] = async (action) => {
    const label = `${JSON.stringify(action)} with logins on ${nodes.join()}`
    try {
      const preview = await deck.preview(action)
      const operation = await deck.runToEnd(action, CHANGE_TIMEOUT_MS)
      expect
        .soft(operation.state, `${label}: ${operation.detail}\n${formatOperation(operation)}`)
        .toBe('converged')
      if (operation.state === 'converged') changes.push(action)
      return preview
    } catch (error) {
      expect.soft(String(error), label).toBe('')
      return null
    }
  }
  const deploy: Operator['deploy'] = async (stack, image) => {
    const file = { path: 'stack.yml', text: formatStackFile(stack, image), encoding: 'utf8' } as const
    const plan = await clientOf(deck).stacks.plan({
      pinStorage: false,
      connectionId: deck.connectionId,
      stack,
      prune: false,
      resolveImage: 'changed',
      source: { files: [file], compose: [file.path], env: {}, profiles: [] },
    })
    await change({ kind: 'stack.deploy', stack, plan: plan.id })
    return plan.items.flatMap(({ verb, name }) => (verb === 'leave' ? [] : name))
  }
  return { ...deck, changes, change, deploy }
}
