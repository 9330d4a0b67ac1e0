// Uses the lived-in swarm as a user who accepts every preset, and checks its data as a visitor.
import { randomUUID } from 'node:crypto'
import { expect } from '@playwright/test'
import type { ActionInput, ActionKind } from '#shared/actions/index.ts'
import type { Client } from '#shared/contract/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { REGISTRY } from '../lab/dockerHubMirror.ts'
import type { FreshLab } from '../lab/freshLab.ts'
import { ActionDialog } from './actionDialog.ts'
import type { Screen } from './cluster.ts'

export const IMAGE = `${REGISTRY}/web:1.0`
export const SLOW = { timeout: 120_000 }
const PORTS = { shop_web: 8080, shop_files: 8081, notes_app: 8082 } as const

export class LivedInSwarm {
  readonly machines: FreshLab
  readonly screen: Screen
  readonly client: Client
  readonly connectionId: string
  readonly dialog: ActionDialog
  #newest = ''

  constructor(machines: FreshLab, screen: Screen, client: Client, connectionId: string) {
    this.machines = machines
    this.screen = screen
    this.client = client
    this.connectionId = connectionId
    this.dialog = new ActionDialog(screen.page)
  }

  /** Runs the Docker CLI on the manager, as a colleague would. */
  async docker(...args: string[]): Promise<string> {
    return (await this.machines.exec('node1', 'docker', ...args)).trim()
  }

  /** Runs an action without a dialog, and waits until it has finished. */
  async run(action: ActionInput): Promise<Operation> {
    return this.waitFor(await this.client.actions.run({ connectionId: this.connectionId, action }))
  }

  async waitFor({ id: operationId }: Operation): Promise<Operation> {
    const read = () => this.client.actions.get({ operationId })
    await expect.poll(async () => (await read()).state, { timeout: 400_000 }).not.toBe('running')
    return read()
  }

  /** Types the name if the open dialog asks for it, and confirms. Returns the finished operation. */
  async confirm(kind: ActionKind): Promise<Operation> {
    const { root, typedName } = this.dialog
    const submit = root.locator('button[type=submit]')
    const known = new Set((await this.#listOperations()).map(({ id }) => id))
    await expect(async () => {
      if (await typedName.isVisible())
        await typedName.fill(/Type (.*) to confirm/.exec(await root.innerText())?.[1] ?? '')
      await expect(submit).toBeEnabled({ timeout: 1000 })
    }).toPass({ timeout: 90_000 })
    await submit.click()
    const find = async () => (await this.#listOperations()).find(({ id }) => !known.has(id))
    await expect.poll(async () => (await find())?.action.kind, { timeout: 120_000 }).toBe(kind)
    await expect(root).toBeHidden()
    await this.#collapseOperations()
    return this.waitFor((await find())!)
  }

  /** Like `confirm`, but the operation must succeed. */
  async accept(kind: ActionKind): Promise<Operation> {
    const operation = await this.confirm(kind)
    expect(operation.state, operation.log.map(({ text }) => text).join('\n')).toBe('converged')
    return operation
  }

  /** Expects that the action's dialog gives this reason, and that confirming it is impossible or fails. */
  async expectRefusal(kind: ActionKind, reason: RegExp): Promise<void> {
    await expect(this.dialog.root, kind).toContainText(reason, { timeout: 90_000 })
    const submit = this.dialog.root.locator('button[type=submit]')
    if (await submit.isDisabled()) return
    await submit.click()
    await expect(this.dialog.error, kind).toContainText(reason)
  }

  async cancel(): Promise<void> {
    await this.dialog.cancel.click()
    await expect(this.dialog.root).toBeHidden()
    await this.#collapseOperations()
  }

  async undo({ title }: Operation): Promise<void> {
    await this.screen.operations.expand()
    await this.screen.operations.undo(title).first().click()
  }

  async findNode(service: string): Promise<string> {
    const tasks = await this.docker(
      'service',
      'ps',
      '-f',
      'desired-state=running',
      '--format',
      '{{.Node}}',
      service,
    )
    return tasks.split('\n')[0] ?? ''
  }

  async write(service: string, text: string): Promise<void> {
    await this.#exec(service, 'sh', '-c', `echo -n '${text}' >/www/data/newest.txt`)
  }

  query(sql: string): Promise<string> {
    return this.#exec('blog-postgres', 'psql', '-U', 'app', '-Atc', sql)
  }

  async expectPage(service: keyof typeof PORTS, path: string, text: string): Promise<void> {
    await expect(async () => {
      const address = this.machines.address(await this.findNode(service))
      const response = await fetch(`http://${address}:${PORTS[service]}/${path}`, {
        signal: AbortSignal.timeout(5000),
      })
      expect(await response.text()).toBe(text)
    }).toPass({ timeout: 90_000 })
  }

  /** Writes a file and a row that no backup or old copy has. */
  async writeNewData(): Promise<void> {
    this.#newest = randomUUID()
    await this.write('shop_files', this.#newest)
    await this.query(`insert into posts (title) values ('${this.#newest}')`)
  }

  async expectNewestData(): Promise<void> {
    await this.expectPage('shop_files', 'data/newest.txt', this.#newest)
    expect(await this.query('select title from posts order by id desc limit 1')).toBe(this.#newest)
  }

  /** Plans a rollback to each kept revision that once ran. */
  async expectRevisionsRestorable(): Promise<void> {
    const onShop = { connectionId: this.connectionId, stack: 'shop' }
    const revisions = (await this.client.stacks.revisions(onShop)).filter(
      ({ outcome, isBuildRemoved }) => outcome === 'converged' && isBuildRemoved !== true,
    )
    expect(revisions.length).toBeGreaterThanOrEqual(4)
    for (const { id: revision, number } of revisions) {
      const { findings } = await this.client.stacks.planRevision({ ...onShop, revision })
      const errors = findings.filter(({ severity }) => severity === 'error').map(({ message }) => message)
      expect(errors, `revision ${number}`).toEqual([])
    }
  }

  async #exec(service: string, ...command: string[]): Promise<string> {
    let output = ''
    await expect(async () => {
      const script = `exec docker exec $(docker ps -qf label=com.docker.swarm.service.name=${service}) "$@"`
      output = await this.machines.exec(await this.findNode(service), 'sh', '-c', script, 'sh', ...command)
    }).toPass({ timeout: 90_000 })
    return output.trim()
  }

  async #collapseOperations(): Promise<void> {
    const button = this.screen.page.getByRole('button', { name: 'Collapse operations' })
    if (await button.isVisible()) await button.click()
  }

  async #listOperations(): Promise<readonly Operation[]> {
    for await (const { operations } of this.client.actions.watch()) return operations
    return []
  }
}
