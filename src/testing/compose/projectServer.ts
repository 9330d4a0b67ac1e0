// Runs sample projects with Compose on a swarm's manager, and converts them with the same calls as the window.
import { assert, expect } from 'vitest'
import type { Operation } from '#shared/state/operation.ts'
import { eventually } from '../lab/eventually.ts'
import { formatOperation, type LabApp } from '../lab/labApp.ts'
import { sendProbe, type ProbeTarget, type SampleProject } from './sampleProjects.ts'

export class ProjectServer {
  readonly #swarmdeck: LabApp
  readonly #target: ProbeTarget
  readonly #timeoutMs: number
  readonly #conversions = new Map<string, Operation>()

  /** @param target its only address is the server's */
  constructor(swarmdeck: LabApp, target: ProbeTarget, timeoutMs: number) {
    this.#swarmdeck = swarmdeck
    this.#target = target
    this.#timeoutMs = timeoutMs
  }

  async sh(script: string, ...args: string[]): Promise<string> {
    const [address = ''] = this.#target.addresses
    return (await this.#target.run(address, ['sh', '-ec', script, 'sh', ...args])).trim()
  }

  async start({ name, files, start = 'docker compose up --build -d' }: SampleProject): Promise<void> {
    for (const [path, text] of Object.entries(files)) {
      const mode = text.startsWith('#!') ? '755' : '644'
      await this.sh(
        'mkdir -p "${1%/*}"; printf %s "$2" >"$1"; chmod $3 "$1"',
        `/opt/${name}/${path}`,
        text,
        mode,
      )
    }
    await this.sh(`cd /opt/${name}; ${start}`)
    const listStarting = `docker ps -q -f health=starting -f label=com.docker.compose.project=${name}`
    await eventually(async () => expect(await this.sh(listStarting)).toBe(''))
  }

  listComposeContainers = ({ name }: SampleProject): Promise<string> =>
    this.sh(`docker ps -q -f is-task=false -f label=com.docker.compose.project=${name}`)

  async expectAnswers({ probes }: SampleProject): Promise<void> {
    for (const probe of probes)
      expect(await sendProbe(probe, this.#target), JSON.stringify(probe)).toBe(probe.answer)
  }

  async waitForAnswers(...projects: SampleProject[]): Promise<void> {
    for (const project of projects) await eventually(() => this.expectAnswers(project), this.#timeoutMs / 3)
  }

  /** @param edit changes the translated files */
  async plan({ name }: SampleProject, edit = (text: string) => text) {
    const { app, context, connectionId } = this.#swarmdeck
    const { standalone, stacks } = app.handlers
    const nodeId = await this.sh('docker node inspect -f {{.ID}} self')
    const { project, source: original } = await standalone.readProject(
      { connectionId, nodeId, name },
      context,
    )
    const stack = { connectionId, stack: name }
    const { source } = await stacks.adapt({ ...stack, source: original, project, choices: {} }, context)
    return stacks.plan(
      {
        ...stack,
        source: { ...source, files: source.files.map((file) => ({ ...file, text: edit(file.text) })) },
        replacedProject: project,
        prune: false,
        resolveImage: 'always',
        prepareStorage: true,
        versionObjects: true,
        keepRotatedSecrets: true,
      },
      context,
    )
  }

  async deploy({ stack, id }: { stack: string; id: string }): Promise<Operation> {
    const operation = await this.#swarmdeck.runToEnd(
      { kind: 'stack.deploy', stack, plan: id },
      this.#timeoutMs,
    )
    this.#conversions.set(stack, operation)
    return operation
  }

  /** Uses the defaults. The project must answer as soon as the conversion reports success. */
  async convert(project: SampleProject): Promise<Operation> {
    const plan = await this.plan(project)
    const problems = plan.findings.filter(({ severity }) => severity !== 'note')
    expect(plan.blocked, JSON.stringify(problems)).toBe(false)
    const operation = await this.deploy(plan)
    expectSuccess(operation)
    await this.expectAnswers(project)
    expect(await this.listComposeContainers(project)).toBe('')
    expect(
      problems.map(({ code }) => code),
      JSON.stringify(problems),
    ).toEqual(project.warnings ?? [])
    return operation
  }

  /** Waits until Swarmdeck has reconnected after a reboot. */
  async waitForConnection(): Promise<void> {
    const { app, context, connectionId } = this.#swarmdeck
    await eventually(async () => {
      const links = await app.handlers.nodes.testLink({ connectionId }, context)
      expect(new Set(links.map(({ state }) => state.state))).toEqual(new Set(['ready']))
    }, this.#timeoutMs)
  }

  async returnToCompose(project: SampleProject): Promise<void> {
    const undo = this.#conversions.get(project.name)?.undo
    assert(undo, `${project.name} has no conversion to undo`)
    expectSuccess(await this.#swarmdeck.runToEnd(undo, this.#timeoutMs))
    expect(await this.sh(`docker service ls -qf label=com.docker.stack.namespace=${project.name}`)).toBe('')
    await this.waitForAnswers(project)
  }
}

function expectSuccess(operation: Operation): void {
  expect(operation.state, `${operation.detail}\n${formatOperation(operation)}`).toBe('converged')
}
