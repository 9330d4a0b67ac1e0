// Helpers for volume migration tests. They deploy a stack through the app, and plan a redeployment from the
// saved stack file.
import { expect } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { StackPlan } from '#shared/model/swarm/stack.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { formatOperation, type LabApp } from '../lab/labApp.ts'
import type { ShareInput } from '#shared/model/data/networkShare.ts'
import { draftMigration } from '#shared/state/migrationForm.ts'
import type { Volume } from '#shared/model/data/volume.ts'

export const clientOf = ({ app, context }: Pick<LabApp, 'app' | 'context'>) =>
  localClient(contract, app.handlers, context.caller)

export async function runToSuccess(lab: LabApp, action: ActionInput, timeoutMs?: number): Promise<Operation> {
  const operation = await lab.runToEnd(action, timeoutMs)
  expect(operation.state, formatOperation(operation)).toBe('converged')
  return operation
}

/** Deploys the service `app`, which mounts the volume `data` at /data. */
export async function deployWithVolume(
  lab: LabApp,
  stack: string,
  image: string,
  timeoutMs?: number,
): Promise<void> {
  const text = `services:
  app:
    image: ${image}
    stop_grace_period: 1s
    volumes: [data:/data]
    deploy: { update_config: { monitor: 100ms } }
volumes:
  data:
`
  const source = toSource(text)
  const { connectionId } = lab
  const plan = await clientOf(lab).stacks.plan({
    pinStorage: false,
    connectionId,
    stack,
    prune: false,
    resolveImage: 'never',
    source,
  })
  await runToSuccess(lab, { kind: 'stack.deploy', stack, plan: plan.id }, timeoutMs)
}

/** Creates a deployment plan from the stack's newest revision and its saved variables. */
export async function planSavedFile(lab: LabApp, stack: string): Promise<StackPlan> {
  const { connectionId } = lab
  const client = clientOf(lab)
  const [newest] = await client.stacks.revisions({ connectionId, stack })
  return client.stacks.planRevision({
    connectionId,
    stack,
    revision: newest?.id ?? '',
    prune: false,
    resolveImage: 'never',
  })
}

export const serviceVerbs = ({ items }: StackPlan): string[] =>
  items.flatMap(({ kind, verb }) => (kind === 'service' ? verb : []))

/** Returns what the migration dialog sends if the user only selects this share. */
export async function draftDefaultMigration(lab: LabApp, name: string, share: ShareInput) {
  const { connectionId } = lab
  const client = clientOf(lab)
  const profile = await client.volumes.saveProfile({ name: `For ${name}`, share })
  let volume: Volume | undefined
  for await (const { volumes } of client.volumes.read({ connectionId }))
    volume = volumes.find((each) => each.name === name)
  if (volume === undefined) throw new Error(`There is no volume ${name}.`)
  const services = await client.services.list({ connectionId })
  // The lab cannot pull the default helper image.
  const image = services.find(({ id }) => id === volume.services[0]?.id)?.image ?? ''
  return draftMigration({ volume, profile, services, image }).action
}

export const toSource = (text: string) => ({
  files: [{ path: 'stack.yml', text, encoding: 'utf8' as const }],
  compose: ['stack.yml'],
  env: {},
  profiles: [],
})
