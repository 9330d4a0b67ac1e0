import { parseImage } from '#core/docker/imageReference.ts'
import { AppError } from '#shared/errors.ts'
import { normalizeRegistry } from '#shared/model/containers/registry.ts'
import type { StackPlan, StackRevision, StackSource } from '#shared/model/swarm/stack.ts'
import { withPasswords } from './addressOptions.ts'
import { formatPlan, formatWarnings, hasChanges } from './formatPlan.ts'
import { formatProjectPlan, withoutSeenNotes } from './formatProjectPlan.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'

/** A stack file on standard input leaves no way to answer a question. */
export const canConfirm = ({ options, terminal }: Session): boolean =>
  terminal.confirm !== null && !options.yes && !options.files.includes('-')

export async function planFiles(session: Session, source: StackSource, rebuild = false): Promise<StackPlan> {
  const { client, connectionId, options } = session
  const { stack, prune, resolveImage, pull, renewCredentials, domains, email } = options
  await assertRegistryCredentials(session, source)
  return client.stacks.plan(
    {
      connectionId,
      stack,
      source,
      prune,
      resolveImage,
      pull,
      renewCredentials,
      rebuild,
      adopt: options.adopt || options.verb !== 'up',
      domains: withPasswords(domains, session.terminal.env),
      email,
      fileChoices: options.fileChoices,
      prepareStorage: options.verb === 'up',
      pinStorage: options.pinStorage,
      versionObjects: true,
      keepRotatedSecrets: true,
      unreviewed: !canConfirm(session),
    },
    { signal: session.startDeadline() },
  )
}

export async function planRollback(
  session: Session,
  { id, stack }: StackRevision,
  isAutomatic = false,
): Promise<StackPlan> {
  const { client, connectionId } = session
  const target = { connectionId, stack, revision: id }
  await assertRegistryCredentials(session, (await client.stacks.revision(target)).source)
  return client.stacks.planRevision(
    { ...target, isAutomatic, fileChoices: session.options.fileChoices, unreviewed: !canConfirm(session) },
    { signal: session.startDeadline() },
  )
}

/** Prints the plan. Then throws AppError `stack.blocked` if the plan has errors that prevent the deploy. */
export function showPlan(session: Session, plan: StackPlan, report: Report): void {
  const { options, terminal } = session
  report.changes = hasChanges(plan)
  report.plan = {
    items: plan.items,
    ...(plan.builds && { builds: plan.builds }),
    findings: plan.findings,
    dataRisks: plan.dataRisks ?? [],
    outageRisks: plan.outageRisks ?? [],
  }
  const isProject = options.verb === 'up' || options.isBrief
  if (options.isBrief) terminal.err(...formatWarnings(withoutSeenNotes(plan, session.seenNotes)))
  if (!options.quiet || canConfirm(session))
    terminal.out(
      ...(isProject
        ? formatProjectPlan(plan, options.isBrief)
        : [`Stack ${plan.stack} on ${session.address}`, ...formatPlan(plan)]),
    )
  if (!options.isBrief) terminal.err(...formatWarnings(plan))
  if (plan.blocked)
    throw new AppError('stack.blocked', `${plan.stack} cannot be deployed, because its plan has errors.`, {
      hint: 'Nothing was changed.',
    })
}

async function assertRegistryCredentials({ client, options }: Session, source: StackSource): Promise<void> {
  if (!options.withRegistryAuth || options.cluster === undefined) return
  const credentials = await client.registries.list()
  for (const { image } of (await client.stacks.check({ source })).services) {
    const server = normalizeRegistry(parseImage(image).registry)
    const matching = credentials.filter((entry) => entry.server === server)
    if (matching.length > 0 && matching.every(({ kept }) => kept === 'missing'))
      throw new AppError(
        'input.invalid',
        `The saved credentials for ${server} are not available, because the command line cannot read the desktop app’s keychain.`,
        {
          hint: `Run docker login ${server}, or set DOCKER_AUTH_CONFIG. If you saved the credentials while running swarmdeck serve, pass the same --key-file.`,
        },
      )
  }
}
