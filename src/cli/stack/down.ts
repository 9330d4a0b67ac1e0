// Removes a stack, and asks first if that loses data.
import { AppError } from '#shared/errors.ts'
import { listStackVolumes } from '#shared/compose/stackVolumes.ts'
import type { VolumeInventory } from '#shared/model/data/volume.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { joinNames } from '#shared/text/strings.ts'
import { formatWarnings } from './formatPlan.ts'
import type { Session } from './session.ts'
import { withStatus } from './withStatus.ts'

/** Returns the exit code. */
export async function down(session: Session): Promise<number> {
  const { client, connectionId, options, terminal, startDeadline } = session
  const { stack } = options
  const stacks = await client.stacks.list({ connectionId }, { signal: startDeadline() })
  const exists = stacks.some(({ name }) => name === stack)
  const hasServices = stacks.some(({ name, services }) => name === stack && services > 0)
  const { volumes, kept, folders, unread } = await findVolumes(session, hasServices)
  if (folders.length > 0)
    terminal.err(
      `Keeping the volumes of mounted folders: ${folders.join(', ')}.`,
      '  To delete one, run docker volume rm on its node after the removal.',
    )
  if (!exists && volumes.length === 0) terminal.err(`There is no stack ${stack} on ${session.address}.`)
  else {
    const action = exists
      ? ({ kind: 'stack.remove', stack, volumes, acceptDataLoss: options.yes } as const)
      : ({ kind: 'volume.remove', volumes } as const)
    const preview = await client.actions.preview({ connectionId, action }, { signal: startDeadline() })
    terminal.out(
      `${stack} on ${session.address}`,
      ...preview.consequences.map(({ tone, text, detail }) => ({
        text: `  ${text} ${detail}`.trimEnd(),
        color: tone === 'bad' ? ('red' as const) : undefined,
      })),
      ...formatWarnings({ findings: [], dataRisks: preview.dataRisks }),
    )
    if (preview.refusal) throw AppError.fromData(preview.refusal)
    if (options.dryRun) return 0
    if (preview.dataRisks?.length && !options.yes)
      throw new AppError('data.atRisk', 'This would delete data, so nothing was changed.', {
        hint: 'To remove the stack anyway, pass --yes.',
      })
    await confirmLoss(session, [...new Set(volumes.map(({ name }) => name)), ...(preview.lostValues ?? [])])
    let operation = await client.actions.run({ connectionId, action })
    const wait = async () => {
      for await (const { operations } of client.actions.watch(undefined, { signal: startDeadline() })) {
        operation = operations.find(({ id }) => id === operation.id) ?? operation
        if (operation.state !== 'running') return
      }
    }
    await withStatus(session, () => operation.detail || 'Removing', wait()).catch(() => {})
    if (operation.state !== 'converged')
      throw operation.error === null
        ? new AppError('operation.failed', `The removal of ${stack} did not finish.`, {
            hint: 'Run the command again.',
          })
        : AppError.fromData(operation.error)
    terminal.out({ text: `${operation.detail}.`, color: 'green' })
  }
  if (kept.length > 0) terminal.err(`Kept external or shared volumes: ${joinNames(kept, 8)}.`)
  if (unread.length === 0) return 0
  throw new AppError(
    'link.lost',
    `The volumes on ${joinNames(unread, 8)} could not be listed, so they remain.`,
    {
      hint: 'Add those nodes to ~/.ssh/known_hosts, or bring them back, and run the command again.',
    },
  )
}

async function findVolumes(session: Session, hasServices: boolean) {
  const { client, connectionId, options, startDeadline } = session
  let inventory: VolumeInventory | undefined
  if (options.volumes)
    for await (inventory of client.volumes.read({ connectionId }, { signal: startDeadline() }))
      if (inventory.ended) break
  const { deployed, current } = options.volumes ? await readSources(session, hasServices) : {}
  const copies = listStackVolumes(options.stack, inventory?.volumes ?? [], deployed, current)
  const { own = [], folder = [], external = [], shared = [] } = Object.groupBy(copies, ({ owner }) => owner)
  return {
    volumes: own.map(({ nodeId: node, name }) => ({ node, name })),
    kept: [...new Set([...external, ...shared].map(({ name }) => name))],
    folders: folder.map((each) => `${each.name} on ${each.hostname} (${each.folder})`),
    unread: inventory?.nodes.flatMap(({ state, hostname }) => (state === 'read' ? [] : hostname)) ?? [],
  }
}

async function readSources(
  { client, connectionId, options: { stack }, startDeadline }: Session,
  hasServices: boolean,
): Promise<{ readonly deployed?: StackSource | undefined; readonly current?: StackSource | undefined }> {
  const [target, call] = [{ connectionId, stack }, { signal: startDeadline() }]
  const last = (await client.stacks.revisions(target, call)).find(({ filesUnavailable }) => !filesUnavailable)
  const deployed = last && (await client.stacks.revision({ ...target, revision: last.id }, call)).source
  return { deployed, current: hasServices ? (await client.stacks.export(target, call)).source : deployed }
}

async function confirmLoss({ options, terminal }: Session, lost: readonly string[]): Promise<void> {
  const names = joinNames(lost, 8)
  const isAsked = lost.length > 0 && !options.yes
  if (isAsked && terminal.confirm === null)
    throw new AppError('data.atRisk', `This would permanently delete ${names}, so nothing was changed.`, {
      hint: 'To delete them, pass --yes.',
    })
  if ((isAsked && !(await terminal.confirm?.(`Permanently delete ${names}?`))) || terminal.interrupt.aborted)
    throw new AppError('cancelled', 'The removal was canceled.', { hint: 'Nothing was changed.' })
}
